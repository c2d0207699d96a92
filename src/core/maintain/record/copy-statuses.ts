/** Copies the statuses that a run's controller keeps in memory into the run's stored record. */

import { omitUndefined } from '../../../base/omit-undefined.ts'
import { runMemoryOf } from '../../nodes/state/lifetimes.ts'
import { sameStatus } from '../../status-equality.ts'
import { withVerdicts, withWithdrawnSuccesses } from '../turns/failures.ts'
import type { RunRecord } from './record.ts'

type Statuses = { readonly [Key in 'cluster' | 'operation']: RunRecord[Key] | undefined }

/**
 * Returns true if the controller's statuses have to be copied into the record. A resume cannot reconstruct the
 * ManagedCluster's status or the gaps, so those do not wait until a copy is due.
 */
export function needsCopy(record: RunRecord, { cluster, operation }: Statuses, isDue: boolean): boolean {
  if (cluster !== record.cluster) return true
  return isDue ? operation !== record.operation : !sameStatus(operation?.gaps?.items, record.operation?.gaps?.items)
}

/** Returns the record with these statuses, and with what a resume needs from an operation that has ended. */
export function withStatuses(record: RunRecord, { cluster, operation }: Statuses): RunRecord {
  const lock = cluster?.operation
  const group = lock?.batch?.group ?? record.lastBatch?.group
  // While an operation runs, its lock has these records, so they are copied only when it has ended.
  const kept = lock === undefined ? runMemoryOf(record.cluster?.operation ?? record.lastBatch ?? {}) : {}
  const lastBatch = group === undefined ? undefined : { group, ...kept }
  // Until the present part has changed a node, its trial tests the nodes of the earlier parts.
  const provenParts = lock?.proven ? (record.resumes ?? 0) + (lock.changed ? 1 : 0) : record.provenParts
  return withWithdrawnSuccesses(
    omitUndefined<RunRecord>({ ...withVerdicts(record, lock), cluster, operation, lastBatch, provenParts }),
  )
}
