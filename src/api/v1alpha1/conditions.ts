/** Conditions: what is true of an object right now, and since when. */
import type { Static } from '@sinclair/typebox'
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

/** Condition types of the kinds of this group. */
export const ConditionType = {
  /** The object is in its desired state and usable. */
  Ready: 'Ready',
  /** Progressing towards the desired state; present only while true. */
  Reconciling: 'Reconciling',
  /** Cannot progress until someone intervenes; present only while true. */
  Stalled: 'Stalled',
  /** Pool, instance: the most important cause of waiting or failing, or a setting without effect. Lease: what its deletion waits for. Absent when there is none. */
  Notice: 'Notice',
  /** Pool: at least one lease could be bound now. */
  Available: 'Available',
  /** Pool: members are being replaced because the template changed. */
  Upgrading: 'Upgrading',
  /** Pool: the host has no room for another member. */
  CapacityBlocked: 'CapacityBlocked',
  /** Instance: the backend has created the cluster. */
  Provisioned: 'Provisioned',
  /** Instance: every bootstrap has run. */
  Bootstrapped: 'Bootstrapped',
  /** Lease: bound to an instance. */
  Bound: 'Bound',
  /** Lease: the pool can serve it, now or later. */
  Satisfiable: 'Satisfiable',
  /** Lease: a stopping replica has cut one of its sessions; absent otherwise. */
  SessionCut: 'SessionCut',
  /** Lease: its cluster is proven to be gone; present only with a teardown receipt. */
  CleanupVerified: 'CleanupVerified',
  /** Lease: its diagnostics are stored; present only on an ended lease with diagnostics enabled. */
  DiagnosticsCaptured: 'DiagnosticsCaptured',
} as const
export type ConditionType = (typeof ConditionType)[keyof typeof ConditionType]

/** A condition without its timestamp, as a planner produces it. */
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
  const after: Condition = { ...condition, lastTransitionTime }
  if (before === undefined) return [...(conditions ?? []), after]
  return (conditions ?? []).map((existing) => (existing === before ? after : existing))
}

/** Removes the condition of that type. Use it for conditions that exist only while true. */
export function removeCondition(conditions: readonly Condition[] | undefined, type: string): Condition[] {
  return (conditions ?? []).filter((condition) => condition.type !== type)
}
