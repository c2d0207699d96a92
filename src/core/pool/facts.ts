/**
 * Defines the state that the rules of `planPool` share: the members grouped by bucket, the resolved settings, and the
 * decisions of earlier rules in the same reconcile.
 */

import type { ForecastStatus, ScheduleStatus } from '../../api/v1alpha1/cluster-pool.ts'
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
  /** The state of the pool's schedule, if it has one. Its size is already part of `options`. */
  readonly schedule: ScheduleStatus | undefined
  /** The forecast in force. It raises the target, but is no part of `options`, because floors and phases ignore it. */
  readonly forecast: ForecastStatus | undefined
  /** The pool's members, except those that are built for a snapshot, which are in `snapshots.goldens`. */
  readonly members: readonly Member[]
  readonly snapshots: SnapshotFacts
  /** The members grouped by bucket, except those in `withdrawn`. */
  readonly by: Readonly<Record<Bucket, readonly Member[]>>
  /**
   * The Ready members that are kept from leases because their revision was undone or is waiting during a pause. They
   * count towards the pool's member limit, but not towards its warm target or its minimum of Ready members during an
   * upgrade.
   */
  readonly withdrawn: readonly Member[]
  /**
   * The UIDs of the Ready members that a Pending lease has already chosen. They are not counted as free, and are not
   * recycled for being outdated.
   */
  readonly claimed: ReadonlySet<string>
  /**
   * The UIDs of the members that any lease's binding names, whatever the lease's phase. Such a member does not count as
   * available even if it shows as Ready, because the write that reserved it may not be in the cache yet.
   */
  readonly named: ReadonlySet<string>
  /** The number of waiting leases that have neither chosen nor reserved a member. */
  readonly queueLength: number
  /** The number of those leases that need a member. It leaves out the ones for which their team has no room. */
  readonly queueDepth: number
  /** The creation failures of members of the current template. */
  readonly failures: FailureAccount
  readonly proof: TemplateProof
  readonly history: History
  /** The progress of trying out the current template. It is undefined once the template has worked. */
  readonly trial: Trial | undefined
  readonly substitute: Substitute | undefined
  /** The earlier template from which new members are created, with its failures. It is set while the pool is refilled from `substitute`. */
  readonly fallback: Fallback | undefined
  /** The features that the pool requests and its backend does not support. */
  readonly unsupported: readonly Unsupported[]
}

export interface Trial extends TrialStatus {
  /**
   * True if the template replaces an earlier one. A pool's first template is not an upgrade, so its failure has the
   * reason `TemplateFailed` and not `UpgradeFailed`.
   */
  readonly isUpgrade: boolean
  readonly isUntried: boolean
  /**
   * True if a member has failed or has not started its addons, and the pool is not paused. Kobe then keeps trying the
   * template even if no lease needs a member.
   */
  readonly isRetried: boolean
  /** The time at which the template counts as failed if its addons have still not started, in epoch milliseconds. */
  readonly deadline?: number
}

/** Reports whether the pool is paused and serves an earlier revision, so that its current template waits for `kobe pool resume`. */
export const awaitsResume = ({ history, fallback }: PoolFacts): boolean =>
  history.pause !== undefined && fallback !== undefined

/** The decisions of the rules so far. Each rule receives the plan of the earlier ones and returns its additions. */
export interface PartialPlan {
  readonly actions: readonly PoolAction[]
  readonly notes: readonly Note[]
  /** The UIDs of the members that this reconcile recycles, each with the reason. */
  readonly recycled: ReadonlyMap<string, PoolRecycleReason>
  /** The times at which to reconcile again, because something may change then without a watch event. */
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
  /** Whether the rule runs while member creation is in backoff after a failure. */
  readonly inBackoff: boolean
  /** Whether the rule runs while the operator's own earlier writes have not reached its cache. */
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

/** Returns the given members without those that this operator cannot manage or that an earlier rule has decided to recycle. */
export const remaining = (members: readonly Member[], planned: PartialPlan): Member[] =>
  members.filter((member) => member.unmanaged === undefined && !planned.recycled.has(member.uid))

/** Returns the highest index that any member of the pool has ever had, including members that this reconcile creates. */
export function highestIndex({ observed, members, snapshots }: PoolFacts, { actions }: PartialPlan): number {
  const created = actions.map((action) => (action.kind === 'CreateInstance' ? action.index : 0))
  const existing = [...members, ...snapshots.goldens].map((member) => member.index)
  return Math.max(observed.pool.status?.highestIndex ?? 0, ...existing, ...created)
}

/** Builds a note whose subject is one member's ClusterInstance. */
export const memberNote = (
  member: Member,
  { reason, message, level = 'Info' }: { reason: Reason; message: string; level?: Note['level'] },
): Note => ({ reason, message, level, about: { kind: 'ClusterInstance', name: member.name, uid: member.uid } })

/** Sorts oldest first. Timestamps have whole seconds, so ties are broken by member number. */
export const oldestFirst = (left: Member, right: Member): number =>
  left.createdAt - right.createdAt || left.index - right.index
