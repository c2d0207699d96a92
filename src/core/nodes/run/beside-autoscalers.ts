/** Keeps an autoscaler from undoing an operation: by removing the nodes that take its pods, or by growing the pool that it empties. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { someOf } from '../../../base/some-of.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { controllerKey, podName } from '../../drain/pod.ts'
import { placePods } from '../../placement/place-pods.ts'
import { movedControllers } from '../availability/proof/moved-pods.ts'
import { isNewOnItsNode, movesPods, targetNodes } from '../availability/proof/targets.ts'
import { nodeNameOf } from '../availability/workloads.ts'
import { hasJoined, joiningNotes } from '../limits/joining.ts'
import { placementRequest } from '../limits/room.ts'
import type { ClusterNode } from '../model.ts'
import { AUTOSCALER_GUARDS, guardNode, missingGuards } from '../neighbours/guards.ts'
import { forNodes } from '../neighbours/node-labels.ts'
import type { NodeAction } from '../state/action.ts'
import { isDue } from '../state/command.ts'
import { isInOldPool } from '../state/make-room.ts'
import { named, type Problem } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { podsOn } from '../state/run-facts.ts'
import { instead, type Step } from '../state/step.ts'
import { blamedNodes, isSuspect, suspectNode } from '../state/suspect.ts'
import { withoutRefused } from './refused-writes.ts'

/** Returns the pods on the node that have taken the place of evicted or restarted ones. */
const movedPodsOn = (facts: RunFacts, { name }: ClusterNode): TrimmedPod[] =>
  podsOn(facts, name).filter(
    (pod) => needsNewPlace(pod) && movedControllers(facts).has(controllerKey(pod)) && isNewOnItsNode(facts, pod),
  )

/**
 * Returns the nodes on which the pods of all leaving nodes are expected to run. Only the first batch asks, because
 * placing them all again for each batch would take too long in a large cluster.
 */
function plannedTargets(facts: RunFacts): string[] {
  const { observed, profile, lock, batch } = facts
  if (profile.fate !== 'Removed' || observed.scheduling === undefined || (batch ?? lock.lastBatchAt) !== undefined)
    return []
  const leaving = observed.members.filter((one) => lock.scale?.nodes.includes(one.name) ?? isDue(one))
  return placePods(observed.scheduling, placementRequest(facts, leaving)).flatMap(({ to }) => to ?? [])
}

/**
 * Returns the writes that protect the nodes with moved pods or placeholders, the nodes that are meant to get them, and
 * suspect nodes. A changed node has had that protection since its own drain.
 */
function guardTargets(facts: RunFacts): NodeAction[] {
  const placeholders = [...(facts.observed.placeholders?.values() ?? [])]
  const awaited = new Set([...plannedTargets(facts), ...placeholders.map(({ pod }) => pod?.spec?.nodeName)])
  const isNeeded = (member: ClusterNode): boolean => {
    const isTarget = targetNodes(facts).has(member.name)
    if (awaited.has(member.name) || isSuspect(member) || (isTarget && facts.profile.fate === 'Replaced')) return true
    return (isTarget || hasJoined(facts, member)) && movedPodsOn(facts, member).length > 0
  }
  return forNodes(facts, (node, member) =>
    missingGuards(node, AUTOSCALER_GUARDS) && isNeeded(member) ? guardNode(node, AUTOSCALER_GUARDS) : undefined,
  )
}

/** Returns the step with notes on joining workers. If nodes lack their protection from autoscalers, it sets that first. */
export function withGuardedTargets(facts: RunFacts, step: Step): Step {
  if (!movesPods(facts) || facts.profile.drainsPlainly || facts.lock.outcome !== undefined) return step
  const guards = withoutRefused(facts, guardTargets(facts))
  const next = guards.length > 0 ? instead(step, guards) : step
  return { ...next, notes: [...(next.notes ?? []), ...joiningNotes(facts)] }
}

/** Returns a problem if a moved pod has landed on a worker that joined the pool which is being retired. */
export function growingPool(facts: RunFacts): Problem | undefined {
  const joined = facts.observed.members.filter((member) => isInOldPool(facts.observed, member))
  const pods = joined.flatMap((member) => movedPodsOn(facts, member))
  if (pods.length === 0) return undefined
  const nodes = named([...new Set(pods.map(nodeNameOf))])
  return {
    reason: NodeReason.OldPoolGrows,
    message: `the old pool is growing: ${someOf(pods.map(podName))} moved to ${nodes}, which joined during the run with the labels of the chosen nodes`,
  }
}

/** Returns the empty workers that have joined during a removal in which moved pods have failed on another new node. */
function sparesBesideSuspects(facts: RunFacts): ClusterNode[] {
  const joined = facts.profile.fate === 'Removed' ? facts.observed.members.filter((one) => hasJoined(facts, one)) : []
  const isBlamed = (member: ClusterNode): boolean => blamedNodes(facts.lock).includes(member.name)
  if (!joined.some(isBlamed)) return []
  return joined.filter((one) => !isBlamed(one) && !podsOn(facts, one.name).some(needsNewPlace))
}

/**
 * Returns the writes that cordon the other nodes which came for the placeholders. They probably have the fault of the
 * suspect node, and the autoscaler would consolidate the old nodes onto them.
 */
export const closeSpares = (facts: RunFacts): NodeAction[] =>
  sparesBesideSuspects(facts).flatMap(({ node }) =>
    node?.cordon === 'none' && node.guards?.scaleDown === 'ours' ? suspectNode(node, 'Close') : [],
  )

export function describeClosedSpares(facts: RunFacts): string[] {
  const closed = sparesBesideSuspects(facts).filter(({ node }) => node?.cordon === 'foreign')
  const message = `Cordoned and left to the autoscaler, because they came with the suspect node: ${named(closed)}. The autoscaler may add more such nodes until you correct or delete their pool`
  return closed.length === 0 ? [] : [message]
}
