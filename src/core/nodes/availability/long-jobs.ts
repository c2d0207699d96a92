/**
 * Postpones nodes that run long jobs until the jobs finish or their deadline passes. Such a node is normally cordoned
 * as soon as it is next in line.
 */

import { parseDuration } from '../../../api/duration.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { DEFAULT_JOB_TIMEOUT } from '../../../api/v1alpha1/managed-cluster.ts'
import type { ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { someOf } from '../../../base/some-of.ts'
import { isWork } from '../limits/work.ts'
import type { ClusterNode, NodeFacts } from '../model.ts'
import { type NodeAction, nodeFence, releaseNode } from '../state/action.ts'
import { setLock } from '../state/held-cluster.ts'
import { isAutomatic, isThroughCloudStack } from '../state/operation.ts'
import { named, type Problem } from '../state/problem.ts'
import { keepsEmptiedNodes } from '../state/profile.ts'
import { isCordonedInAdvance, isServing, momentOf, nodeDeadline, type RunFacts } from '../state/run-facts.ts'
import { holding, POLL_MS, type Step } from '../state/step.ts'
import { bounded } from '../state/stored-lists.ts'
import { pendingProblem } from './recovery.ts'

/**
 * Returns until when the node's long jobs may run, in epoch milliseconds, or undefined in a plain drain. New jobs
 * do not extend this deadline. In automatic mode and in a run, it also carries over to the next operation.
 */
export function jobDeadline(facts: RunFacts, member: ClusterNode): number | undefined {
  const { waitCompleted } = facts.spec.drain
  if (facts.profile.drainsPlainly) return undefined
  const since = momentOf(waitingSince(facts, member) ?? facts.lock.startedAt, facts.now)
  return since + (parseDuration(waitCompleted?.timeout ?? DEFAULT_JOB_TIMEOUT) ?? 0)
}

/**
 * Returns when the node began to wait for its long jobs. A wait from before the node's last boot, or before the
 * policy's target changed, is ignored, because it was for a different change. A run returns its nodes to service
 * between its nights, so there a wait from before a job began is ignored too.
 */
function waitingSince({ observed, profile }: RunFacts, { name, node, workload }: ClusterNode): string | undefined {
  const { jobWaits, policy } = observed.cluster.status ?? {}
  const { since = '', bootId = '' } = jobWaits?.find((one) => one.name === name) ?? {}
  const earliest = profile.worksInParts ? workload?.newestLongJob : policy?.targetSince
  return earliest !== undefined && earliest <= since && bootId === node?.bootId ? since : undefined
}

/** Returns the `status.jobWaits` to write when the operation ends. `next` lists the nodes that are next in line. */
export function jobWaitsAfter(facts: RunFacts, next: readonly ClusterNode[]): ManagedClusterStatus['jobWaits'] {
  const { observed, lock } = facts
  const goesOn = isAutomatic(observed.operation) || facts.profile.worksInParts
  const waiting = new Set(goesOn ? next.filter((member) => isPostponed(facts, member)) : [])
  const waits = observed.members.flatMap((member) => {
    const since = waitingSince(facts, member) ?? (waiting.has(member) ? lock.startedAt : undefined)
    // An upgraded node may keep its boot ID, so its wait is dropped as soon as the node needs no more work.
    if (since === undefined || (facts.profile.changesVersion && !isWork(facts, member))) return []
    return { name: member.name, since, ...(member.node?.bootId && { bootId: member.node.bootId }) }
  })
  return bounded(waits)
}

export const isCordonedForJobs = (facts: RunFacts, member: ClusterNode): boolean =>
  member.node !== undefined &&
  isCordonedInAdvance(member.node) &&
  jobDeadline(facts, member) !== undefined &&
  isWork(facts, member)

/**
 * Cordons the next nodes if they run long jobs, because a job that started there now would get only the rest of the
 * deadline. Other nodes that were cordoned in advance are released, so that no more are cordoned than fit in one batch.
 */
function cordonForJobs(facts: RunFacts, next: readonly ClusterNode[]): NodeAction[] {
  if (facts.observed.operation.spec.cordonAllOld || keepsEmptiedNodes(facts.profile)) return []
  const nodesOf = (members: readonly ClusterNode[]): NodeFacts[] => members.flatMap(({ node }) => node ?? [])
  const others = nodesOf(facts.observed.members.filter((member) => !next.includes(member) && isServing(member)))
  const busy = nodesOf(next.filter((member) => member.node?.cordon === 'none' && isPostponed(facts, member)))
  const mayCordon = next.length < facts.schedulableWorkers && pendingProblem(facts) === undefined
  return [
    ...others.filter(isCordonedInAdvance).map(releaseNode),
    ...(mayCordon ? busy : []).map((node): NodeAction => ({ kind: 'CordonNode', ...nodeFence(node) })),
  ]
}

/**
 * Returns until when a node with long jobs is postponed. CloudStack's callers expect its timeouts to hold, so for them
 * the drain begins after `nodeTimeout`, and fails if a job is still running at its own deadline.
 */
function postponedUntil(facts: RunFacts, member: ClusterNode): number {
  const deadline = jobDeadline(facts, member) ?? 0
  return isThroughCloudStack(facts.observed.operation)
    ? Math.min(deadline, nodeDeadline(facts, facts.lock.lastBatchAt ?? facts.lock.startedAt))
    : deadline
}

export const isPostponed = (facts: RunFacts, member: ClusterNode): boolean =>
  (member.workload?.longJobs.length ?? 0) > 0 && isServing(member) && facts.now < postponedUntil(facts, member)

/** Returns a problem that names the long jobs on these nodes and their deadline, or undefined if no node is postponed. */
export function jobsProblem(facts: RunFacts, members: readonly ClusterNode[]): Problem | undefined {
  const busy = members.filter((member) => isPostponed(facts, member))
  if (busy.length === 0) return undefined
  const jobs = someOf(busy.flatMap(({ workload }) => workload?.longJobs ?? []))
  const until = formatTimestamp(Math.max(...busy.map((member) => postponedUntil(facts, member))))
  return {
    reason: NodeReason.WaitingForJobs,
    message: `${jobs} on ${named(busy)} may run until ${until}, before Kobe drains`,
  }
}

/** Returns the step that waits for the long jobs on these nodes. The wait has its own deadline, so `nodeTimeout` does not apply. */
export function awaitJobs(
  facts: RunFacts,
  { members }: { readonly members: readonly ClusterNode[] },
): Step | undefined {
  const problem = jobsProblem(facts, members)
  const cordons = cordonForJobs(facts, members)
  if (problem === undefined)
    return cordons.length === 0
      ? undefined
      : { actions: cordons, reason: NodeReason.Uncordoning, message: 'uncordoning nodes that still run long jobs' }
  const { holdSince, ...lock } = facts.lock
  return {
    ...holding('WaitingForJobs', problem, 'Info'),
    actions: holdSince === undefined ? cordons : [setLock(facts.observed.cluster, lock)],
    wakeAt: [facts.now + POLL_MS],
  }
}
