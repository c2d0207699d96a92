/** Updates the conditions of built-in kinds. A condition's `lastTransitionTime` changes only when its status does. */

import { type CoreCondition, findCondition } from '../../../api/builtin/common.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'

/** The type of the condition that a ReplicaSet, ReplicationController or Deployment has while the API server refuses its pods. */
export const REPLICA_FAILURE = 'ReplicaFailure'

/** Returns the conditions with `next` in place of the one of the same type, or appended if there is none. */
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
