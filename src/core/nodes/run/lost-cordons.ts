/**
 * Handles a node that somebody uncordons when its restart cannot be stopped any more. The node is cordoned again, and
 * the operation's result names the pods that were scheduled on it meanwhile.
 */

import { MAX_BATCH, MAX_EXPOSED_PODS } from '../../../api/v1alpha1/batch-status.ts'
import { Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import type { OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { belongsToNode, podName } from '../../drain/pod.ts'
import { isLive } from '../availability/workloads.ts'
import { setLock } from '../state/held-cluster.ts'
import { hasRestarted } from '../state/node-progress.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { podsOn } from '../state/run-facts.ts'
import { aboutNode, note, type Step } from '../state/step.ts'
import type { StepView } from '../state/step-view.ts'
import { nodeOf, summary } from './batch-report.ts'
import { markAndCordon } from './node-step.ts'

type LostCordon = NonNullable<OperationLock['lostCordons']>[number]

/**
 * Returns true if the node is past the point at which it could be drained again, and is not done yet. A node that has
 * not been stopped is simply cordoned and drained again. Kobe's own uncordon is recognized because it also removes the
 * boot ID annotation (`mark`).
 */
function mustStayCordoned({ entry, member, beforeStop, done }: StepView): boolean {
  if (member?.node === undefined || beforeStop || done) return false
  if ((entry.failed ?? entry.skipped) !== undefined) return member.machine?.command?.stage === 'Running'
  const isMarked = member.node.mark !== undefined
  if (entry.upgrade !== undefined) return isMarked
  return entry.stopRequestedAt !== undefined && (isMarked || !hasRestarted(entry, member))
}

const hasLostCordon = (view: StepView): boolean => view.member?.node?.cordon === 'none' && mustStayCordoned(view)

/**
 * Cordons the node again if somebody has uncordoned it and its next step would only wait. The cordon is also restored
 * before a failed command is recorded, because that node has to stay cordoned.
 */
export function withCordon(facts: RunFacts, view: StepView): StepView {
  const { entry, member, action, change } = view
  if (member?.node === undefined || !hasLostCordon(view) || action || (change && !member.node.keepsCordon)) return view
  const next = markAndCordon(facts, entry, member.node)
  return next === undefined ? view : { entry, member, ...next }
}

const exposedPods = (facts: RunFacts, node: string): string[] =>
  podsOn(facts, node)
    .filter((pod) => isLive(pod) && !belongsToNode(pod))
    .filter(({ metadata }) => metadata.labels?.[Label.managedBy] !== OPERATOR_NAME)
    .map(podName)

/**
 * Returns a step that records which nodes were uncordoned too early, with their pods, or undefined if there is nothing
 * new. It keeps adding pods after the cordon is restored, because they may show up late.
 */
export function recordLostCordons(facts: RunFacts, views: readonly StepView[]): Step | undefined {
  const { lock, observed, byName } = facts
  const { lostCordons: stored = [] } = lock
  const changed = views.filter(mustStayCordoned).flatMap((view): LostCordon[] => {
    const { name } = view.entry
    const before = stored.find((one) => one.name === name)
    // A Node that has registered anew has no cordon, although nobody has removed one.
    const isNew = (view.member?.node?.createdAt ?? '') >= (view.entry.stopRequestedAt ?? 'never')
    if (before === undefined && (isNew || !hasLostCordon(view))) return []
    const pods = [...new Set([...(before?.pods ?? []), ...exposedPods(facts, name)])].slice(0, MAX_EXPOSED_PODS)
    return pods.length === before?.pods.length ? [] : [{ name, pods }]
  })
  if (changed.length === 0) return undefined
  const kept = stored.filter(({ name }) => !changed.some((one) => one.name === name))
  return {
    actions: [setLock(observed.cluster, { ...lock, lostCordons: [...kept, ...changed].slice(-MAX_BATCH) })],
    notes: changed.map((one) => {
      const message = `somebody uncordoned a node in progress: ${nameWithPods(one)}`
      return note(NodeReason.CordonLost, message, 'Warning', aboutNode(one.name, byName.get(one.name)?.node?.uid))
    }),
    reason: NodeReason.BatchClaimed,
    message: summary(views),
    nodes: views.map(nodeOf),
  }
}

export function nameWithPods({ name, pods }: LostCordon): string {
  if (pods.length === 0) return name
  return `${name} (pods that may be interrupted${pods.length < MAX_EXPOSED_PODS ? ':' : ' include'} ${pods.join(', ')})`
}

/** Returns the step with a warning for each node that it cordons again, because another controller may be at work there. */
export function withUncordonsNamed(facts: RunFacts, step: Step): Step {
  const notes = (step.actions ?? []).flatMap((action) => {
    const node = action.kind === 'CordonNode' ? facts.byName.get(action.node)?.node : undefined
    if (!node?.wasUncordoned || facts.lock.lostCordons?.some(({ name }) => name === node.name)) return []
    const message = `somebody has uncordoned ${node.name}, and Kobe cordons it again`
    return note(NodeReason.CordonLost, message, 'Warning', aboutNode(node.name, node.uid))
  })
  return notes.length === 0 ? step : { ...step, notes: [...(step.notes ?? []), ...notes] }
}
