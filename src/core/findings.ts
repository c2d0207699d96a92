/** Turns the findings of a planner into the conditions of an object. */
import { type Condition, type ConditionStatus, removeCondition, setCondition } from '../api/v1alpha1/conditions.ts'

/** What a condition says, without its type and times. */
export interface Finding {
  readonly status: ConditionStatus
  readonly reason: string
  readonly message: string
}

/**
 * The findings by condition type, in the order of `status.conditions`. If a type's finding is undefined, its condition
 * is removed, which suits conditions that exist only while they are true.
 */
export type Findings = readonly (readonly [type: string, finding: Finding | undefined])[]

interface FindingContext {
  /** The `metadata.generation` of the object that the findings describe. */
  readonly generation: number | undefined
  /** The current time in epoch milliseconds. */
  readonly now: number
}

/** Returns the conditions with each finding set or removed. All other conditions keep their content and order. */
export function withFindings(
  before: readonly Condition[] | undefined,
  findings: Findings,
  { generation, now }: FindingContext,
): Condition[] {
  const stamp = generation === undefined ? {} : { observedGeneration: generation }
  return findings.reduce<Condition[]>(
    (conditions, [type, finding]) =>
      finding === undefined
        ? removeCondition(conditions, type)
        : setCondition(conditions, { type, ...finding, ...stamp }, now),
    [...(before ?? [])],
  )
}
