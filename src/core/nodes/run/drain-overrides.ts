/** Where an operation drains differently from what its cluster says. Undefined if it does not. */

import { parseDuration } from '../../../api/duration.ts'
import type { NodeOperationSpec } from '../../../api/v1alpha1/node-operation.ts'
import type { DrainPolicy } from '../../drain/model.ts'
import { jobDeadline } from '../limits/long-jobs.ts'
import type { RunFacts } from './run-facts.ts'

export function drainOverrides({ observed, holder, batch }: RunFacts): Partial<DrainPolicy> | undefined {
  const longJobsUntil = jobDeadline(observed, holder.startedAt)
  if (longJobsUntil === undefined) return undefined
  // Without surge, a successor may have nowhere to run until this node is replaced.
  return { ...forcedAfter(observed.operation.spec), longJobsUntil, awaitSuccessors: batch?.surge === true }
}

export function forcedAfter({ drainTimeout }: Pick<NodeOperationSpec, 'drainTimeout'>): Partial<DrainPolicy> {
  const timeoutMs = parseDuration(drainTimeout ?? '')
  return timeoutMs === undefined ? {} : { timeoutMs, onTimeout: 'Force' }
}
