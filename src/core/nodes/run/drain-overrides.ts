/** Computes the settings for a node's drain that come from the operation and override those of its cluster. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { parseDuration } from '../../../api/duration.ts'
import type { NodeOperationSpec } from '../../../api/v1alpha1/node-operation.ts'
import type { DrainPolicy, SuccessorWait } from '../../drain/model.ts'
import { onlyCopiesOn } from '../../placement/only-copies.ts'
import { awaitsSuccessors, keptPods } from '../availability/index.ts'
import { jobDeadline } from '../availability/long-jobs.ts'
import { pendingTrial } from '../availability/proof/proof.ts'
import { webhookOrder } from '../availability/webhook-order.ts'
import { blockedPods } from '../batches/blocked-nodes.ts'
import type { ClusterNode } from '../model.ts'
import { lenderOf } from '../state/node-progress.ts'
import { overridesOf } from '../state/overrides.ts'
import { isForced, isServing, momentOf, podsOn, type RunFacts } from '../state/run-facts.ts'

export function drainOverrides(facts: RunFacts, member: ClusterNode): Partial<DrainPolicy> | undefined {
  if (lenderOf(facts.batch)) return undefined
  const retry = isRetry(facts, member) && !isForced(facts) ? { blockedFirst: true } : undefined
  // The pods that are likely to block are looked up only before the drain starts, because a drain keeps the settings with which it began.
  const blocked = member.drain === undefined && isServing(member) ? blockedPods(facts, member.name) : []
  const order = blocked.length === 0 ? retry : { ...retry, blockedPods: blocked }
  const longJobsUntil = jobDeadline(facts, member)
  if (longJobsUntil === undefined) return order
  return {
    ...order,
    ...forcedAfter(facts.observed.operation.spec),
    longJobsUntil,
    awaitSuccessors: successorsCanRun(facts),
  }
}

const isRetry = ({ lock, observed }: RunFacts, { name }: ClusterNode): boolean =>
  Boolean(lock.resumes ?? lock.retriedSkipped ?? observed.cluster.status?.failedNodes?.includes(name))

/**
 * Returns which pods the batch's drains must not evict yet, which they evict first or last, and until when they wait
 * for the successors of evicted pods.
 */
export function successorWait(facts: RunFacts): SuccessorWait {
  const { awaitsSuccessors: isStored, successorsReadyAt } = facts.batch ?? {}
  const kept = new Set(keptPods(facts).keys())
  const trial = pendingTrial(facts)?.metadata.uid
  const lender = lenderOf(facts.batch)
  // A lender gives up only the trial pod, although others would go ahead of it in a whole drain.
  for (const { metadata } of lender ? podsOn(facts, lender) : []) if (metadata.uid !== trial) kept.add(metadata.uid)
  const { first, last } = webhookOrder(facts)
  const uidsOf = (pods: readonly TrimmedPod[]): Set<string> => new Set(pods.map(({ metadata }) => metadata.uid))
  return {
    kept,
    first: uidsOf(first),
    last: uidsOf(last),
    trial,
    reserved: facts.observed.placeholders && new Set(facts.observed.placeholders.keys()),
    until: isStored || awaitsSuccessors(facts) ? Number.POSITIVE_INFINITY : momentOf(successorsReadyAt, 0),
  }
}

/**
 * Returns true if the drain can wait for the replacements of evicted pods to be Ready. Without surge, they may have
 * nowhere to run until this node is replaced. If the user has accepted a lack of room or the loss of local volumes,
 * they may never run.
 */
function successorsCanRun({ observed, batch, requires }: RunFacts): boolean {
  const { discardVolumes } = overridesOf(observed)
  if (batch?.surge !== true || !requires.room) return false
  const { scheduling } = observed
  return !discardVolumes || !batch.nodes.some(({ name }) => scheduling && onlyCopiesOn(scheduling, name)?.length)
}

export function forcedAfter({ drainTimeout }: Pick<NodeOperationSpec, 'drainTimeout'>): Partial<DrainPolicy> {
  const timeoutMs = parseDuration(drainTimeout)
  return timeoutMs === undefined ? {} : { timeoutMs, onTimeout: 'Force' }
}
