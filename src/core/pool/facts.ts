/** The state that the rules of `planPool` share: members by bucket, resolved settings, and the decisions of earlier rules in the pass. */

import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { InstancePhase } from '../../api/v1alpha1/phases.ts'
import type { Reason } from '../../api/v1alpha1/reasons.ts'
import { heldBy, leaseUidOf } from '../instance/holder.ts'
import { whyUnmanaged } from '../instance/unmanaged.ts'
import { chosenBy } from '../lease/candidates.ts'
import { phaseOf } from '../lease/lease-state.ts'
import type { Note } from '../plan.ts'
import type { PoolAction, PoolRecycleReason } from './action.ts'
import { accountFailures, type FailureAccount } from './failures.ts'
import { type Fallback, gatherFallback, markFallback } from './fallback.ts'
import { type Bucket, isGolden, type Member, toMember } from './member.ts'
import type { PoolObserved } from './observed.ts'
import { type Proof, proofOf } from './proof.ts'
import { type PoolOptions, resolvePoolOptions } from './resolve-options.ts'
import type { History } from './revisions/history.ts'
import { whyWithdrawn } from './revisions/history.ts'
import { advanceHistory, withFindingsOfPass } from './revisions/record.ts'
import type { Substitute } from './revisions/serving.ts'
import { substituteOf } from './revisions/serving.ts'
import type { Trial } from './revisions/trial.ts'
import { trialOf } from './revisions/trial.ts'
import { gatherSnapshots, type SnapshotFacts } from './snapshots/gather.ts'
import { type Unsupported, unsupportedParts } from './unsupported.ts'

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
  readonly proof: Proof
  readonly history: History
  /** Set until the current template has worked. */
  readonly trial: Trial | undefined
  readonly substitute: Substitute | undefined
  /** Set while the pool is refilled from `substitute`. */
  readonly fallback: Fallback | undefined
  /** The features that the pool requests and its backend does not support. */
  readonly unsupported: readonly Unsupported[]
}

export function gatherFacts(observed: PoolObserved, now: number): PoolFacts {
  const { pool, instances, leases, specHash } = observed
  const held = new Set(leases.flatMap((lease) => heldBy(lease) ?? []))
  const stored = instances
    .filter((instance) => !isGolden(instance))
    .map((instance) => asHeld(asUnmanaged(toMember(instance, specHash), instance, observed), instance, held))
  const proof = proofOf(observed, stored, now)
  const advanced = advanceHistory(observed, now)
  const substitute = substituteOf(observed, advanced, proof)
  const history = withFindingsOfPass(advanced, proof, substitute)
  const options = optionsOf(observed, history, substitute)
  const template = substitute?.template.state === 'usable' ? substitute.template : undefined
  const members = template ? markFallback(stored, observed, template) : stored
  const current = template ? members.filter(({ fallback }) => !fallback) : members
  const waiting = leases.filter(isWaiting)
  const chosen = chosenBy(waiting)
  const reserving = new Set(waiting.length === 0 ? [] : instances.filter(isLeased).map(leaseUidOf))
  const { offered = [], withdrawn = [] } = Object.groupBy(members, (member) =>
    member.bucket === 'ready' && whyWithdrawn(history, member.specHash) ? 'withdrawn' : 'offered',
  )
  const by = byBucket(offered)
  const facts = {
    observed,
    now,
    options,
    members,
    snapshots: gatherSnapshots(observed, { members, options, now }),
    by,
    withdrawn,
    claimed: new Set(by.ready.map((member) => member.uid).filter((uid) => chosen.has(uid))),
    named: new Set(leases.flatMap((lease) => lease.status?.binding?.instance.uid ?? [])),
    queueDepth: waiting.filter(({ metadata, status }) => !status?.binding && !reserving.has(metadata.uid)).length,
    failures: accountFailures({ status: pool.status, members: current, options, specHash, now }),
    proof,
    history,
    substitute,
    fallback:
      substitute &&
      template &&
      gatherFallback(observed, { revision: substitute.revision.number, template }, { members, options, now }),
    unsupported: unsupportedParts(observed),
  }
  return { ...facts, trial: trialOf(facts) }
}

/** A pause stops the replacement of members, except for the return to a pinned revision. */
function optionsOf(
  { pool, capabilities }: PoolObserved,
  { pause, pin }: History,
  substitute: Substitute | undefined,
): PoolOptions {
  const options = resolvePoolOptions(pool.spec, capabilities.maxConcurrentCreates)
  return pause === undefined || (pin !== undefined && substitute === undefined)
    ? options
    : { ...options, maxRecycling: 0 }
}

/** Whether the current template waits for a resume, while an earlier revision serves. */
export const awaitsResume = ({ history, fallback }: PoolFacts): boolean =>
  history.pause !== undefined && fallback !== undefined

/** It counts as unhealthy, but is never recycled. A lost `createdWith` is restored if the member has the current template. */
function asUnmanaged(member: Member, instance: ClusterInstance, { backends, specHash }: PoolObserved): Member {
  const unmanaged = whyUnmanaged(instance, backends)
  if (unmanaged === undefined) return member
  const isCurrent = specHash.state === 'known' && member.specHash === specHash.hash
  const { backend, cluster } = instance.status?.createdWith ?? {}
  const bucket = member.bucket === 'ready' || member.bucket === 'creating' ? 'unhealthy' : member.bucket
  return { ...member, unmanaged, bucket, failed: false, needsStamp: isCurrent && !(backend && cluster) }
}

/** A member with a bound lease counts as leased even before its edited status is repaired. */
function asHeld(member: Member, { status }: ClusterInstance, held: ReadonlySet<string>): Member {
  const isGoing = status?.phase === InstancePhase.Recycling || member.bucket === 'quarantined'
  return member.bucket === 'leased' || isGoing || !held.has(member.uid) ? member : { ...member, bucket: 'leased' }
}

const isLeased = ({ status }: ClusterInstance): boolean => status?.phase === InstancePhase.Leased

const isWaiting = (lease: ClusterLease): boolean =>
  phaseOf(lease) === 'Pending' && lease.metadata.deletionTimestamp === undefined

function byBucket(members: readonly Member[]): Record<Bucket, Member[]> {
  const by: Record<Bucket, Member[]> = {
    ready: [],
    leased: [],
    creating: [],
    recycling: [],
    unhealthy: [],
    quarantined: [],
  }
  for (const member of members) by[member.bucket].push(member)
  return by
}

/** The decisions of the rules so far. Each rule receives the draft of the earlier ones and returns its additions. */
export interface Draft {
  readonly actions: readonly PoolAction[]
  readonly notes: readonly Note[]
  /** Members that this pass recycles, with the reason. */
  readonly recycled: ReadonlyMap<string, PoolRecycleReason>
  /** Times at which something may change without an event. */
  readonly wakeAt: readonly (number | undefined)[]
}

export const EMPTY_DRAFT: Draft = { actions: [], notes: [], recycled: new Map(), wakeAt: [] }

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
  readonly apply: (facts: PoolFacts, draft: Draft) => RuleOutcome
}

export function addOutcome(draft: Draft, outcome: RuleOutcome): Draft {
  const actions = outcome.actions ?? []
  const recycled = new Map(draft.recycled)
  for (const action of actions) if (action.kind === 'RecycleInstance') recycled.set(action.uid, action.reason)
  return {
    actions: [...draft.actions, ...actions],
    notes: [...draft.notes, ...(outcome.notes ?? [])],
    recycled,
    wakeAt: [...draft.wakeAt, ...(outcome.wakeAt ?? [])],
  }
}

/** The managed members of a bucket that no earlier rule of this pass recycles. */
export const remaining = (members: readonly Member[], draft: Draft): Member[] =>
  members.filter((member) => member.unmanaged === undefined && !draft.recycled.has(member.uid))

/** The highest number that a member has had, or gets in this pass. */
export function highestIndex({ observed, members, snapshots }: PoolFacts, { actions }: Draft): number {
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
