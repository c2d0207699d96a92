/**
 * Converts a ClusterInstance into a `Member`, the pool planner's view of it. Every member is in exactly one bucket (a
 * coarse phase), so that the counts in the pool's status add up.
 */

import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterInstance, InstanceStatus } from '../../api/v1alpha1/cluster-instance.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { Finalizer, instanceIndex } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { memoize } from '../../base/memoize.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { wasUsed } from '../instance/holder.ts'
import { sameStatus } from '../status-equality.ts'
import { driftOf } from './drift.ts'
import type { SpecHashState } from './observed.ts'

export type Bucket = 'ready' | 'leased' | 'creating' | 'recycling' | 'unhealthy' | 'quarantined'

export interface Member {
  readonly name: string
  readonly uid: string
  readonly resourceVersion: string
  /** The number n in the name `pool-<pool>-<n>`, or 0 if the name has another form. */
  readonly index: number
  readonly bucket: Bucket
  /** The member was created from an outdated template. False while the current hash is unknown. */
  readonly drifted: boolean
  /** True if the member is built from the earlier template that the pool is refilled from during a fallback or a pause. */
  readonly fallback?: boolean
  /** True if a fallback that has ended began the member, and a lease waits for it. It may finish although it is outdated. */
  readonly isAwaited?: boolean
  /** True if the member became Ready under earlier readiness gates. It is set only until a member has passed the current gates. */
  readonly hasOldGates?: boolean
  /** True if the pool must write its spec hash to the member, because the member has none or has one from another algorithm version. */
  readonly needsStamp: boolean
  readonly specHash?: string | undefined
  readonly gates?: string | undefined
  readonly createdAt: number
  /** The time at which the member entered its phase, in epoch milliseconds. */
  readonly since: number
  /** The time at which the member first became Ready, in epoch milliseconds. */
  readonly readySince?: number | undefined
  /** The time at which the member became idle, in epoch milliseconds. */
  readonly idleSince: number
  /** True if the host cannot schedule the member. The member keeps waiting, and counts as neither stuck nor failed. */
  readonly unschedulable: boolean
  readonly failed: boolean
  /** What delays the member, as reported by the instance controller. */
  readonly notice: { readonly reason: string; readonly message: string } | undefined
  /** The reason why this operator cannot manage the member and leaves it alone. */
  readonly unmanaged?: string
  /** The reason of the member's Ready condition if that is False. For a Recycling member, this is why it is recycled. */
  readonly recycleCause?: string | undefined
  readonly activeBootstrap?: string | undefined
  readonly message?: string | undefined
  /** The snapshot that the member is, or was, restored from. */
  readonly restore?: InstanceStatus['restore'] | undefined
  readonly readyAfterMillis?: number | undefined
  readonly workloads?: InstanceStatus['workloads'] | undefined
}

/** Reports whether the member has the current template and readiness gates, and so can show that they work. */
export const isOfCurrentRevision = ({ drifted, fallback, hasOldGates }: Member): boolean =>
  !drifted && !fallback && !hasOldGates

/**
 * Reports whether the instance is a golden member, which is built only to be saved as the pool's snapshot. It is in no
 * bucket, and never counts towards the warm target.
 */
export const isGolden = ({ status }: ClusterInstance): boolean => status?.golden !== undefined

/**
 * Returns how many members count towards the pool's limit (`ceiling`). Members that are stranded on a lost host node do
 * not count, so that they can be replaced. At most `ceiling` of them are exempt, so that a node that never terminates
 * its pods cannot make the pool fill the host.
 */
export function placesOf(members: readonly Member[], ceiling: number): number {
  return members.length - Math.min(ceiling, strandedOf(members).length)
}

/** Returns the members whose teardown is stuck on a lost host node. The result is cached, because every lease in a queue needs it. */
const strandedOf = memoize((members: readonly Member[]) =>
  members.filter(({ notice }) => notice?.reason === Reason.Stranded),
)

/**
 * A cache of `toMember` results for frozen instances. A large pool is planned many times a second, and few of its
 * instances change in between.
 */
const kept = new WeakMap<ClusterInstance, { readonly member: Member; readonly specHash: SpecHashState }>()

export function toMember(instance: ClusterInstance, specHash: SpecHashState): Member {
  const known = kept.get(instance)
  if (known !== undefined && isSameHash(known.specHash, specHash)) return known.member
  const member = makeMember(instance, specHash)
  // A member whose hash has another algorithm version is not cached, because the result depends on `formerHash`, which
  // not every caller passes.
  const isComparable = specHash.state !== 'known' || specHash.version === instance.status?.specHashVersion
  if (Object.isFrozen(instance) && isComparable) kept.set(instance, { member, specHash })
  return member
}

function isSameHash(left: SpecHashState, right: SpecHashState): boolean {
  if (left.state !== 'known' || right.state !== 'known') return left.state === right.state
  return left.hash === right.hash && left.version === right.version
}

function makeMember(instance: ClusterInstance, specHash: SpecHashState): Member {
  const { metadata, status } = instance
  const createdAt = parseTimestamp(metadata.creationTimestamp) ?? 0
  const since = parseTimestamp(status?.stateSince) ?? createdAt
  const readySince = parseTimestamp(status?.readySince)
  const provisioned = findCondition(status?.conditions, ConditionType.Provisioned)
  const ready = findCondition(status?.conditions, ConditionType.Ready)
  const { drifted, needsStamp } = stampOf(instance, specHash)
  // Undefined fields are set too, so that the members built here have the same object shape. That speeds up the many
  // scans of a large pool.
  return {
    name: metadata.name,
    uid: metadata.uid,
    resourceVersion: metadata.resourceVersion ?? '',
    index: instanceIndex(instance.spec.poolRef?.name ?? '', metadata.name) ?? 0,
    bucket: bucketOf(instance),
    notice: noticeOf(instance),
    drifted,
    needsStamp,
    specHash: status?.specHash,
    gates: status?.gates,
    createdAt,
    since,
    readySince,
    idleSince: parseTimestamp(status?.idleSince) ?? since,
    restore: status?.restore,
    readyAfterMillis: status?.readyAfterMillis,
    workloads: status?.workloads,
    unschedulable: provisioned?.status === 'False' && provisioned.reason === Reason.Unschedulable,
    failed: status?.phase === 'Failed',
    recycleCause: ready?.status === 'False' ? ready.reason : undefined,
    activeBootstrap: status?.activeBootstrap || undefined,
    message: status?.message || undefined,
  }
}

/**
 * Returns the member's bucket. A member that refers to a lease counts as leased even before its phase is written. A
 * used member that was set back to Ready by hand counts as recycling.
 */
export function bucketOf(instance: ClusterInstance): Bucket {
  const { metadata, status } = instance
  const phase = status?.phase ?? 'Creating'
  if (phase === 'Quarantined') return 'quarantined'
  if (phase === 'Recycling') return 'recycling'
  if (phase === 'Leased' || status?.leaseRef || status?.binding) return 'leased'
  if (metadata.deletionTimestamp !== undefined || wasUsed(instance)) return 'recycling'
  if (phase === 'Failed' || phase === 'Unhealthy') return 'unhealthy'
  return phase === 'Ready' ? 'ready' : 'creating'
}

function noticeOf({ metadata, status }: ClusterInstance): Member['notice'] {
  const { deletionTimestamp, finalizers = [] } = metadata
  if (deletionTimestamp === undefined || finalizers.length === 0 || finalizers.includes(Finalizer.instanceCleanup))
    return findCondition(status?.conditions, ConditionType.Notice)
  const message = `deletion is blocked by finalizer ${finalizers.join(', ')}; fix the controller that owns it, or remove it from the ClusterInstance`
  return { reason: Reason.WaitingForFinalizer, message }
}

type Stamp = Pick<Member, 'drifted' | 'needsStamp'>

function stampOf({ status }: ClusterInstance, current: SpecHashState): Stamp {
  const { specHash, specHashVersion } = status ?? {}
  if (current.state !== 'known') return { drifted: false, needsStamp: false }
  // The member's spec hash was lost, but its digests of the hash's inputs match the current template, so the hash can be written again.
  if (specHash === undefined && current.sources !== undefined && sameStatus(status?.specHashSources, current.sources))
    return { drifted: false, needsStamp: true }
  const drift = driftOf(omitUndefined({ hash: specHash, version: specHashVersion }), current)
  // A member has no spec hash if the operator died between creating it and writing its first status. Nothing is
  // provisioned before that write, so a member that is still Creating can be given the hash now. In any later phase its
  // template is unknown, so it is replaced.
  const creating = (status?.phase ?? 'Creating') === 'Creating'
  return {
    drifted: drift === 'drifted' || (drift === 'unstamped' && !creating),
    needsStamp: drift === 'incomparable' || (drift === 'unstamped' && creating),
  }
}
