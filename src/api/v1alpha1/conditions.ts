/** Defines the status conditions of Kobe's kinds, and the helpers that set and remove them. */

import type { Static } from '@sinclair/typebox'
import { printable } from '../../base/control-characters.ts'
import { findCondition } from '../builtin/common.ts'
import { choice, keyedList, longCount, object, optional, text, timestamp } from '../field.ts'
import { formatTimestamp } from '../timestamp.ts'

export { findCondition }

const CONDITION_STATUSES = ['True', 'False', 'Unknown'] as const
export type ConditionStatus = (typeof CONDITION_STATUSES)[number]

const ConditionSchema = object('One aspect of the state of the object.', {
  type: text('Condition type, in CamelCase.', { minLength: 1, maxLength: 316 }),
  status: choice(CONDITION_STATUSES, 'Status of the condition.'),
  reason: text('Stable reason code, in CamelCase.', {
    minLength: 1,
    maxLength: 1024,
    pattern: '^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$',
  }),
  message: text('Human-readable message; may be empty.', { maxLength: 32_768 }),
  lastTransitionTime: timestamp('When `status` last changed.'),
  observedGeneration: optional(longCount('The `metadata.generation` this was computed from.')),
})

export const ConditionsSchema = keyedList('Current conditions, keyed by type.', ConditionSchema, ['type'])

export type Condition = Static<typeof ConditionSchema>

/** The condition types of Kobe's kinds. */
export const ConditionType = {
  /** The object is in its desired state and usable. */
  Ready: 'Ready',
  /** The object is progressing towards its desired state. The condition is present only while it is True. */
  Reconciling: 'Reconciling',
  /** The object cannot progress until someone intervenes. The condition is present only while it is True. */
  Stalled: 'Stalled',
  /**
   * On a pool or an instance, this condition gives the main reason for waiting or failing, or names a setting that has
   * no effect. On a lease, it says what the lease's deletion waits for. It is absent if there is nothing to report.
   */
  Notice: 'Notice',
  /** The pool could serve at least one lease right now. */
  Available: 'Available',
  /** The pool is replacing members because its template has changed. */
  Upgrading: 'Upgrading',
  /** The host cluster has no room for another member of the pool. */
  CapacityBlocked: 'CapacityBlocked',
  /** The backend has created the instance's cluster. */
  Provisioned: 'Provisioned',
  /** Every bootstrap has run in the instance. */
  Bootstrapped: 'Bootstrapped',
  /** The lease is bound to an instance. */
  Bound: 'Bound',
  /** The lease's pool can serve it, now or later. */
  Satisfiable: 'Satisfiable',
  /**
   * An operator replica that was shutting down has cut a session that was open to the lease's cluster. The condition is
   * absent otherwise.
   */
  SessionCut: 'SessionCut',
  /** The client that waited for the lease has not collected its cluster. The condition is absent otherwise. */
  Uncollected: 'Uncollected',
  /** The lease's cluster is verified to be destroyed. The condition is present only if the lease has a teardown receipt. */
  CleanupVerified: 'CleanupVerified',
  /** The lease's diagnostics have been stored. The condition is present only on an ended lease that has diagnostics enabled. */
  DiagnosticsCaptured: 'DiagnosticsCaptured',
} as const
export type ConditionType = (typeof ConditionType)[keyof typeof ConditionType]

/** A condition without `lastTransitionTime`, which `setCondition` adds. */
type ConditionInput = Omit<Condition, 'lastTransitionTime'>

/**
 * Adds or replaces this condition, and leaves the others unchanged and in place. `lastTransitionTime` changes only when `status` changes.
 * `now` is epoch milliseconds.
 */
export function setCondition(
  conditions: readonly Condition[] | undefined,
  condition: ConditionInput,
  now: number,
): Condition[] {
  const before = findCondition(conditions, condition.type)
  const lastTransitionTime = before?.status === condition.status ? before.lastTransitionTime : formatTimestamp(now)
  // A message may quote a name or a log, and kubectl prints it as it is.
  const after: Condition = { ...condition, message: printable(condition.message), lastTransitionTime }
  if (before === undefined) return [...(conditions ?? []), after]
  return (conditions ?? []).map((existing) => (existing === before ? after : existing))
}

/** Removes the condition of that type. Use it for conditions that exist only while true. */
export function removeCondition(conditions: readonly Condition[] | undefined, type: string): Condition[] {
  return (conditions ?? []).filter((condition) => condition.type !== type)
}
