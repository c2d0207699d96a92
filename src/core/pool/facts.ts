/** The state that the rules of `planPool` share: members by bucket, resolved settings, and the decisions of earlier rules in the pass. */

import type { TrialStatus } from '../../api/v1alpha1/pool-revisions.ts'
import type { Reason } from '../../api/v1alpha1/reasons.ts'
import type { Note } from '../plan.ts'
import type { PoolAction, PoolRecycleReason } from './action.ts'
import type { FailureAccount } from './failures.ts'
import type { Fallback } from './fallback.ts'
import type { Bucket, Member } from './member.ts'
import type { PoolObserved } from './observed.ts'
import type { TemplateProof } from './proof.ts'
import type { PoolOptions } from './resolve-options.ts'
import type { History } from './revisions/history.ts'
import type { Substitute } from './revisions/serving.ts'
import type { SnapshotFacts } from './snapshots/gather.ts'
import type { Unsupported } from './unsupported.ts'

export interface PoolFacts {
  readonly observed: PoolObserved
  readonly now: number
  readonly options: PoolOptions
  /** Without the golden members, which are in `snapshots`. */
  readonly members: readonly Member[]
  readonly snapshots: SnapshotFacts
  /** Without the members in `withdrawn`. */
  readonly by: Readonly<Record<Bucket, readonly Member[]>>
  /** Ready members that an undo or a pause keeps from leases. They take places, but count for neither the target nor the floor. */
  readonly withdrawn: readonly Member[]
  /** UIDs of members that a lease has already chosen: neither recycled for drift nor counted as free. */
  readonly claimed: ReadonlySet<string>
  /**
   * UIDs of the members that any lease names, in any phase. One that still shows as Ready may have been reserved by a write that is not in
   * the cache yet, so it does not count as available.
   */
  readonly named: ReadonlySet<string>
  /** Leases that wait and have neither chosen nor reserved a member yet. */
  readonly queueDepth: number
  /** Those of the current template. */
  readonly failures: FailureAccount
  readonly proof: TemplateProof
  readonly history: History
  /** Set until the current template has worked. */
  readonly trial: Trial | undefined
  readonly substitute: Substitute | undefined
  /** Set while the pool is refilled from `substitute`. */
  readonly fallback: Fallback | undefined
  /** The features that the pool requests and its backend does not support. */
  readonly unsupported: readonly Unsupported[]
}

export interface Trial extends TrialStatus {
  /** The template follows another one. A pool's first template is no upgrade, and never stalls the pool. */
  readonly isUpgrade: boolean
  readonly isUntried: boolean
  /** A member has failed or has not started its addons, so Kobe keeps trying even if no lease needs a member. */
  readonly isRetried: boolean
  /** When unstarted addons fail the template, in epoch milliseconds. */
  readonly deadline?: number
}

/** Whether the current template waits for a resume, while an earlier revision serves. */
export const awaitsResume = ({ history, fallback }: PoolFacts): boolean =>
  history.pause !== undefined && fallback !== undefined

/** The decisions of the rules so far. Each rule receives the plan of the earlier ones and returns its additions. */
export interface PartialPlan {
  readonly actions: readonly PoolAction[]
  readonly notes: readonly Note[]
  /** Members that this pass recycles, with the reason. */
  readonly recycled: ReadonlyMap<string, PoolRecycleReason>
  /** Times at which something may change without an event. */
  readonly wakeAt: readonly (number | undefined)[]
}

export const EMPTY_PLAN: PartialPlan = { actions: [], notes: [], recycled: new Map(), wakeAt: [] }

export interface RuleOutcome {
  readonly actions?: readonly PoolAction[]
  readonly notes?: readonly Note[]
  readonly wakeAt?: readonly (number | undefined)[]
}

export interface PoolRule {
  readonly name: string
  /** Whether the rule runs while creation is in backoff (rule 2). */
  readonly inBackoff: boolean
  /** Whether the rule runs while the operator's own writes are not in the cache yet (rule 0). */
  readonly unseenWrites: boolean
  readonly apply: (facts: PoolFacts, planned: PartialPlan) => RuleOutcome
}

export function addOutcome(planned: PartialPlan, outcome: RuleOutcome): PartialPlan {
  const actions = outcome.actions ?? []
  const recycled = new Map(planned.recycled)
  for (const action of actions) if (action.kind === 'RecycleInstance') recycled.set(action.uid, action.reason)
  return {
    actions: [...planned.actions, ...actions],
    notes: [...planned.notes, ...(outcome.notes ?? [])],
    recycled,
    wakeAt: [...planned.wakeAt, ...(outcome.wakeAt ?? [])],
  }
}

/** The managed members of a bucket that no earlier rule of this pass recycles. */
export const remaining = (members: readonly Member[], planned: PartialPlan): Member[] =>
  members.filter((member) => member.unmanaged === undefined && !planned.recycled.has(member.uid))

/** The highest number that a member has had, or gets in this pass. */
export function highestIndex({ observed, members, snapshots }: PoolFacts, { actions }: PartialPlan): number {
  const created = actions.map((action) => (action.kind === 'CreateInstance' ? action.index : 0))
  const existing = [...members, ...snapshots.goldens].map((member) => member.index)
  return Math.max(observed.pool.status?.highestIndex ?? 0, ...existing, ...created)
}

/** A note about one member. */
export const memberNote = (
  member: Member,
  { reason, message, level = 'Info' }: { reason: Reason; message: string; level?: Note['level'] },
): Note => ({ reason, message, level, about: { kind: 'ClusterInstance', name: member.name, uid: member.uid } })

/** Sorts oldest first. Timestamps have whole seconds, so ties are broken by member number. */
export const oldestFirst = (left: Member, right: Member): number =>
  left.createdAt - right.createdAt || left.index - right.index
