/** One instance as the pool planner sees it: in exactly one bucket, so that the buckets always add up. */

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
  /** The n of `pool-<pool>-<n>`; 0 when the name has another form. */
  readonly index: number
  readonly bucket: Bucket
  /** The member was created from an outdated template. False while the current hash is unknown. */
  readonly drifted: boolean
  /** The member has the template that the pool is refilled from while the current one is not proven. */
  readonly fallback?: boolean
  /** The member was checked with other readiness gates than the current ones. It is set only while those are untested. */
  readonly hasOldGates?: boolean
  /** The member is not stamped yet, or was stamped by another algorithm. Its stamp is never used to detect drift. */
  readonly needsStamp: boolean
  readonly specHash?: string | undefined
  readonly gates?: string | undefined
  readonly createdAt: number
  /** When the member entered its phase. */
  readonly since: number
  /** When it first became Ready. */
  readonly readySince?: number | undefined
  /** When the member became idle. */
  readonly idleSince: number
  /** The host has no room for the member. It is held, and counts as neither stuck nor failed. */
  readonly unschedulable: boolean
  readonly failed: boolean
  /** What delays the member, as reported by the instance controller. */
  readonly notice: { readonly reason: string; readonly message: string } | undefined
  /** Why this operator leaves it alone. */
  readonly unmanaged?: string
  /** Why it is being recycled: reason of its Ready condition. */
  readonly recycleCause?: string | undefined
  readonly activeBootstrap?: string | undefined
  readonly message?: string | undefined
  /** The snapshot that the member is, or was, restored from. */
  readonly restore?: InstanceStatus['restore'] | undefined
  readonly readyAfterMillis?: number | undefined
  readonly workloads?: InstanceStatus['workloads'] | undefined
}

/** Whether the member can show that the current template and gates work. */
export const isOfCurrentRevision = ({ drifted, fallback, hasOldGates }: Member): boolean =>
  !drifted && !fallback && !hasOldGates

/** A golden member is in no bucket of its pool, and never counts towards the target. */
export const isGolden = ({ status }: ClusterInstance): boolean => status?.golden !== undefined

/** Stranded members give up their places, but no more than the pool has: a node that never ends pods must not fill the host. */
export function placesOf(members: readonly Member[], ceiling: number): number {
  return members.length - Math.min(ceiling, strandedOf(members).length)
}

/** Cached, because every lease in a queue asks. */
const strandedOf = memoize((members: readonly Member[]) =>
  members.filter(({ notice }) => notice?.reason === Reason.Stranded),
)

/** Large pools are planned many times a second with few changes, so results are cached for frozen objects. */
const kept = new WeakMap<ClusterInstance, { readonly member: Member; readonly specHash: SpecHashState }>()

export function toMember(instance: ClusterInstance, specHash: SpecHashState): Member {
  const known = kept.get(instance)
  if (known !== undefined && isSameHash(known.specHash, specHash)) return known.member
  const member = makeMember(instance, specHash)
  // Across versions the verdict depends on `formerHash`, which not every caller has.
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
  // Every member has the same fields, which makes the many scans of a large pool faster.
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
 * Returns the first bucket that matches. A member that refers to a lease counts as leased even before its phase is written. A used member
 * that was set to Ready by hand counts as recycling.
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
  // The hash was lost, but the digests that it is made of show the current template.
  if (specHash === undefined && current.sources !== undefined && sameStatus(status?.specHashSources, current.sources))
    return { drifted: false, needsStamp: true }
  const drift = driftOf(omitUndefined({ hash: specHash, version: specHashVersion }), current)
  // A member is unstamped if the operator died between creating and stamping it. Nothing is provisioned before the stamp, so one that is
  // still Creating can be stamped now. The template of a usable one is unknown, so it is replaced.
  const creating = (status?.phase ?? 'Creating') === 'Creating'
  return {
    drifted: drift === 'drifted' || (drift === 'unstamped' && !creating),
    needsStamp: drift === 'incomparable' || (drift === 'unstamped' && creating),
  }
}
