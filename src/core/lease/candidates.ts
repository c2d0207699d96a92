/**
 * Finds and ranks the free members that leases can get. A member is free if it is Ready, names no lease or binding, and
 * is not being deleted. Members of a paused pool's serving revision are handed out first, then members of the current
 * template, unless its addons have yet to start. Among equals, the oldest goes first.
 */

import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { instanceIndex } from '../../api/v1alpha1/labels.ts'
import type { LeaseBinding } from '../../api/v1alpha1/lease-binding.ts'
import { memoize } from '../../base/memoize.ts'
import { wantsProof } from '../cleanup/eligibility.ts'
import { awaitsAddons } from '../pool/addon-workloads.ts'
import { awaitsIsolation } from '../pool/isolation.ts'
import { bucketOf } from '../pool/member.ts'
import { whyWithdrawn } from '../pool/revisions/history.ts'
import { pausedHash, whyOutdated, whyTemplateUnknown } from './current-template.ts'

export const isFree = (instance: ClusterInstance): boolean =>
  bucketOf(instance) === 'ready' && instance.metadata.deletionTimestamp === undefined

export interface Candidate {
  readonly instance: ClusterInstance
  readonly uid: string
  /** True if the member is known to be built from the pool's current template. */
  readonly current: boolean
  /** True if the pool is paused and the member is built from the revision that it serves during the pause. */
  readonly paused: boolean
  /** The rank of the member's template. Members with a higher value are handed out first. */
  readonly preference: number
  /** The member's `creationTimestamp`, whose fixed format can be sorted as text. */
  readonly createdAt: string
  readonly index: number
}

/**
 * Returns the free members, best first. It leaves out members that are in `taken`, or that a Pending lease has already
 * chosen in its `status.binding`.
 */
export function candidatesOf(
  pool: ClusterPool,
  instances: readonly ClusterInstance[],
  { pending, taken }: { readonly pending: readonly ClusterLease[]; readonly taken?: ReadonlySet<string> | undefined },
): Candidate[] {
  const chosen = chosenBy(pending)
  return instances
    .flatMap((instance) => toCandidate(pool, instance) ?? [])
    .filter(({ uid }) => !chosen.has(uid) && taken?.has(uid) !== true)
    .sort(compareCandidates)
}

/** Returns the UIDs of the members that Pending leases have already chosen in their `status.binding`. */
export const chosenBy = (pending: readonly ClusterLease[]): ReadonlySet<string> =>
  new Set(pending.flatMap((lease) => lease.status?.binding?.instance.uid ?? []))

/** Sorts candidates best first: by preferred template, then oldest, then by index. The index makes the order total within a pool. */
export const compareCandidates = (left: Candidate, right: Candidate): number =>
  right.preference - left.preference || compareText(left.createdAt, right.createdAt) || left.index - right.index

const compareText = (left: string, right: string): number => (left === right ? 0 : left < right ? -1 : 1)

/**
 * Returns the instance as a candidate for leases. It returns undefined if the instance is not free, lacks a field that
 * a binding records, belongs to a revision that was undone or is waiting during a pause, or may not be isolated.
 */
export function toCandidate(pool: ClusterPool, instance: ClusterInstance): Candidate | undefined {
  const { metadata, status } = instance
  if (!isFree(instance) || !isBindable(pool, instance) || whyWithdrawn(pool.status, status)) return undefined
  if (awaitsIsolation(pool, instance)) return undefined
  return {
    instance,
    uid: metadata.uid,
    current: whyOutdated(pool, status?.specHash) === undefined,
    paused: pausedHash(pool) === status?.specHash,
    preference: preferenceOf(pool, status?.specHash),
    createdAt: metadata.creationTimestamp ?? '',
    index: instanceIndex(pool.metadata.name, metadata.name) ?? 0,
  }
}

function preferenceOf(pool: ClusterPool, specHash: string | undefined): number {
  const { currentSpecHash, workingSpecHash } = pool.status ?? {}
  if (specHash === pausedHash(pool)) return 4
  if (specHash === currentSpecHash) return awaitsAddons(pool) ? 0 : 3
  return specHash === workingSpecHash ? 2 : 1
}

/**
 * Reports whether the instance belongs to this pool, is not built for a snapshot, and has every field that a binding
 * records. Other instances are skipped, so that they cannot block the queue.
 */
function isBindable(pool: ClusterPool, { metadata, spec, status }: ClusterInstance): boolean {
  if (status?.golden !== undefined) return false
  const samePool = spec.poolRef?.uid === undefined || spec.poolRef.uid === pool.metadata.uid
  const known = status?.specHash !== undefined && status.createdWith?.configDigest !== undefined
  return samePool && known && metadata.uid !== undefined && (metadata.generation ?? 0) >= 1
}

/**
 * Reports whether the lease accepts a member of any earlier template. A lease with a verified cleanup does not, because
 * its eligibility was checked only against the template that the pool currently serves.
 */
export const acceptsStale = (lease: ClusterLease): boolean => lease.spec.allowStale && !wantsProof(lease)

export const accepts = (lease: ClusterLease, candidate: Candidate): boolean =>
  acceptsStale(lease) || candidate.current || (lease.spec.allowStale && candidate.paused)

/** Returns the binding record, or undefined if the instance or the pool lacks a field that it needs. */
export function bindingOf(
  lease: ClusterLease,
  pool: ClusterPool,
  instance: ClusterInstance,
  bindingId: string,
): LeaseBinding | undefined {
  const { createdWith, specHash } = instance.status ?? {}
  const type = createdWith?.backendType ?? createdWith?.backend?.type
  const configDigest = createdWith?.configDigest
  if (type === undefined || configDigest === undefined || specHash === undefined) return undefined
  const binding = {
    bindingId,
    lease: exact(lease),
    instance: { ...exact(instance), observedGeneration: instance.metadata.generation ?? 1 },
    pool: exact(pool),
    backend: { type, configDigest },
    instanceSpecDigest: specHash,
  }
  return wantsProof(lease) ? { ...binding, cleanupMode: 'VerifiedDestroy' } : binding
}

const exact = ({ metadata }: { metadata: { name?: string; uid?: string } }) => ({
  name: metadata.name ?? '',
  uid: metadata.uid ?? '',
})

/** Reports whether the instance's status has the same binding as the lease. */
export const instanceCarries = (lease: ClusterLease, instance: ClusterInstance): boolean =>
  lease.status?.binding !== undefined && instance.status?.binding?.bindingId === lease.status.binding.bindingId

export const isReservedFor = ({ status }: ClusterInstance, { metadata }: ClusterLease): boolean =>
  status?.phase === 'Leased' && status.binding?.lease.uid === metadata.uid

/** Returns a cache key made of everything that `toCandidate` reads from the pool. */
export const candidateInputs = memoize((pool: ClusterPool): string => {
  const { currentSpecHash, workingSpecHash, revisions = [] } = pool.status ?? {}
  const withdrawn = revisions
    .filter((one) => whyWithdrawn(pool.status, one))
    .map(({ specHash, gates }) => [specHash, gates])
  const { uid, generation } = pool.metadata
  return [
    uid,
    generation,
    currentSpecHash,
    workingSpecHash,
    pausedHash(pool),
    whyTemplateUnknown(pool),
    withdrawn,
    pool.status?.isolation?.state,
  ].join()
})
