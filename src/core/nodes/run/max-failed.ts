/**
 * Decides whether a run goes on without a node whose turn fails. It does so only once the change is proven, because the
 * same failure would otherwise cost one node after another.
 */

import type { Batch, BatchNode } from '../../../api/v1alpha1/batch-status.ts'
import type { OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { failingOnTargets } from '../availability/proof/moved-pods.ts'
import { testedTargets } from '../availability/proof/targets.ts'
import { hasTrials } from '../availability/proof/untried.ts'
import { healthOfPod } from '../availability/workload-health.ts'
import { blockedPods } from '../batches/blocked-nodes.ts'
import { failedWorkers } from '../limits/set-aside.ts'
import type { ClusterNode } from '../model.ts'
import { setLock } from '../state/held-cluster.ts'
import { isServing, podsOn, type RunFacts } from '../state/run-facts.ts'
import { aboutNode, note, type Step } from '../state/step.ts'
import type { StepView } from '../state/step-view.ts'
import { couldOthersGo } from './drainable-nodes.ts'

type Verdict = NonNullable<OperationLock['failures']>[number]['verdict']

interface Judged {
  readonly failed: NonNullable<BatchNode['failed']>
  readonly verdict: Verdict
}

/** The failures that concern one node alone. Any other one, such as a failing check or failing pods, stops the run. */
const OWN_FAILURES: ReadonlySet<string> = new Set([
  NodeReason.DrainFailed,
  NodeReason.PodMustStay,
  NodeReason.CommandFailed,
  NodeReason.NodeTimeout,
])

/** Without pods that could move, a finished node is all the evidence that there can be. */
function isChangeTrusted(facts: RunFacts): boolean {
  const { lock, observed } = facts
  if (lock.changed === undefined) return false
  const hasNothingToTry = !hasTrials(facts) || !observed.scheduling?.pods.some(needsNewPlace)
  return hasNothingToTry || (lock.proven === true && testedTargets(facts).size > 0)
}

const isBlocked = (facts: RunFacts, { name }: ClusterNode): boolean =>
  blockedPods(facts, name).length > 0 ||
  podsOn(facts, name).some((pod) => needsNewPlace(pod) && healthOfPod(facts, pod)?.writtenOff.length)

/** A node that fails again as it did before has cost nothing new, so it needs no proof. */
function isRepeated({ machine }: ClusterNode, hasBegun: boolean): boolean {
  const { failure } = machine?.command ?? {}
  return failure === 'InCommand' || (failure !== undefined && !hasBegun)
}

function verdictOn(facts: RunFacts, member: ClusterNode, hasBegun: boolean, maxFailed: number): Verdict | undefined {
  // Going on with nodes that are all blocked too would only evict their other pods in vain.
  if (!hasBegun && isServing(member) && isBlocked(facts, member))
    return maxFailed > 0 && couldOthersGo(facts) ? 'Blocked' : undefined
  if (!isRepeated(member, hasBegun) && !isChangeTrusted(facts)) return undefined
  return new Set([...failedWorkers(facts), member.name]).size <= maxFailed ? 'SetAside' : 'OverLimit'
}

function store(facts: RunFacts, batch: Batch, { name, node }: ClusterNode, { failed, verdict }: Judged): Step {
  const { lock, observed } = facts
  const { change, reason, message } =
    verdict === 'OverLimit'
      ? { change: { failed }, reason: failed.reason as NodeReason, message: `${name}: ${failed.message}` }
      : {
          change: { skipped: failed.message },
          reason: NodeReason.SetAside,
          message: `${name} is set aside: ${failed.message}`,
        }
  const nodes = batch.nodes.map((entry) => (entry.name === name ? { ...entry, ...change } : entry))
  const failures = [...(lock.failures ?? []), { name, message: failed.message, verdict }]
  return {
    actions: [setLock(observed.cluster, { ...lock, failures, batch: { ...batch, nodes } })],
    notes: [note(reason, message, 'Warning', aboutNode(name, node?.uid))],
    reason: NodeReason.BatchClaimed,
    message,
  }
}

/**
 * Returns the write that stores the first new failure that `--max-failed` applies to. A node that is set aside counts as
 * skipped, so that the other nodes go on. A failure over the limit is stored too, because a resume may raise that limit.
 */
export function judgeFailure(facts: RunFacts, batch: Batch, views: readonly StepView[]): Step | undefined {
  const { maxFailed } = facts.observed.capabilities
  if (maxFailed === undefined || facts.lock.suspicion || batch.nodes.some(({ failed }) => failed)) return undefined
  const [first] = views.flatMap(({ entry, member, change: { failed } = {} }) => {
    if (member?.type !== 'worker' || failed === undefined || !OWN_FAILURES.has(failed.reason)) return []
    const verdict = verdictOn(facts, member, entry.stopRequestedAt !== undefined, maxFailed)
    return verdict === undefined ? [] : store(facts, batch, member, { failed, verdict })
  })
  return first && failingOnTargets(facts) === undefined ? first : undefined
}
