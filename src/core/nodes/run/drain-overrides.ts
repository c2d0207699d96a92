/** Returns the drain settings in which the operation differs from its cluster, if any. */

import { parseDuration } from '../../../api/duration.ts'
import type { NodeOperationSpec } from '../../../api/v1alpha1/node-operation.ts'
import type { DrainPolicy } from '../../drain/model.ts'
import { onlyCopiesOn } from '../../placement/only-copies.ts'
import { jobDeadline } from '../limits/long-jobs.ts'
import { overridesOf } from './overrides.ts'
import type { RunFacts } from './run-facts.ts'

export function drainOverrides(facts: RunFacts): Partial<DrainPolicy> | undefined {
  const { observed, holder } = facts
  const longJobsUntil = jobDeadline(observed, holder.startedAt)
  if (longJobsUntil === undefined) return undefined
  return { ...forcedAfter(observed.operation.spec), longJobsUntil, awaitSuccessors: successorsCanRun(facts) }
}

/** Without surge, a successor may have nowhere to run until this node is replaced. An override accepts that it never has. */
function successorsCanRun({ observed, batch }: RunFacts): boolean {
  const { allowNoRoom, allowPendingPods, discardVolumes } = overridesOf(observed)
  if (batch?.surge !== true || allowNoRoom || allowPendingPods) return false
  const { scheduling } = observed
  return !discardVolumes || !batch.nodes.some(({ name }) => scheduling && onlyCopiesOn(scheduling, name)?.length)
}

export function forcedAfter({ drainTimeout }: Pick<NodeOperationSpec, 'drainTimeout'>): Partial<DrainPolicy> {
  const timeoutMs = parseDuration(drainTimeout ?? '')
  return timeoutMs === undefined ? {} : { timeoutMs, onTimeout: 'Force' }
}
