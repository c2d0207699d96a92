/** Conditions of built-in kinds: a transition time that moves only when the status does. */

import { type CoreCondition, findCondition } from '../../../api/builtin/common.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'

/** Set on a workload while the API server refuses its pods. */
export const REPLICA_FAILURE = 'ReplicaFailure'

/** The list with this condition in place of the one of its type; others keep their order. */
export function withCondition(
  conditions: readonly CoreCondition[] | undefined,
  next: CoreCondition,
  now: number,
): readonly CoreCondition[] {
  const old = findCondition(conditions, next.type)
  const kept = old?.status === next.status ? old.lastTransitionTime : undefined
  const condition = { ...next, lastTransitionTime: kept ?? formatTimestamp(now) }
  const all = conditions ?? []
  return old === undefined ? [...all, condition] : all.map((one) => (one.type === next.type ? condition : one))
}
