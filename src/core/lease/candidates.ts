/**
 * Which lease gets which free member. "Free" is a positive fact on the instance: phase Ready, no lease, no binding, not being
 * deleted. Members on the current template are handed out first, unless its addons have yet to start; then the oldest. The whole queue is matched in order, so a
 * head that cannot use what is free does not block those behind it, and two leases never go for the same member.
 */

import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { instanceIndex } from '../../api/v1alpha1/labels.ts'
import type { LeaseBinding } from '../../api/v1alpha1/lease-binding.ts'
import { memoize } from '../../base/memoize.ts'
import { wantsProof } from '../cleanup/eligibility.ts'
import { awaitsAddons } from '../pool/addon-workloads.ts'
import { bucketOf } from '../pool/member.ts'
import { whyWithdrawn } from '../pool/revisions/history.ts'
import { pausedHash, whyOutdated, whyTemplateUnknown } from './current-template.ts'

export const isFree = (instance: ClusterInstance): boolean =>
  bucketOf(instance) === 'ready' && instance.metadata.deletionTimestamp === undefined

export interface Candidate {
  readonly instance: ClusterInstance
  readonly uid: string
  /** Known to be made from the current template. */
  readonly current: boolean
  /** Made from the revision that a paused pool serves. */
  readonly paused: boolean
  /** How much its template is preferred; higher is better. */
  readonly preference: number
  /** The API server's timestamp, whose fixed format sorts as text. */
  readonly createdAt: string
  readonly index: number
}

/** Returns the free members, best first, without those that are `taken` or chosen by a pending lease's half-done binding. */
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

/** UIDs of the members that half-done bindings name. */
export const chosenBy = (pending: readonly ClusterLease[]): ReadonlySet<string> =>
  new Set(pending.flatMap((lease) => lease.status?.binding?.instance.uid ?? []))

/** Best first. No two members of a pool are equal. */
export const compareCandidates = (left: Candidate, right: Candidate): number =>
  right.preference - left.preference || compareText(left.createdAt, right.createdAt) || left.index - right.index

const compareText = (left: string, right: string): number => (left === right ? 0 : left < right ? -1 : 1)

/** Returns undefined if the instance is not free, is withdrawn, or lacks a field that a binding records. */
export function toCandidate(pool: ClusterPool, instance: ClusterInstance): Candidate | undefined {
  const { metadata, status } = instance
  if (!isFree(instance) || !isBindable(pool, instance) || whyWithdrawn(pool.status, status)) return undefined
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

/** Whether the instance has every field that a binding records. One that does not is skipped, so it never blocks the others. */
function isBindable(pool: ClusterPool, { metadata, spec, status }: ClusterInstance): boolean {
  if (status?.golden !== undefined) return false
  const samePool = spec.poolRef?.uid === undefined || spec.poolRef.uid === pool.metadata.uid
  const known = status?.specHash !== undefined && status.createdWith?.configDigest !== undefined
  return samePool && known && metadata.uid !== undefined && (metadata.generation ?? 0) >= 1
}

/** Eligibility for a verified cleanup is decided from the pool's current template, or from that of its pause. */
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

/** Whether the instance carries exactly the binding of this lease. */
export const instanceCarries = (lease: ClusterLease, instance: ClusterInstance): boolean =>
  lease.status?.binding !== undefined && instance.status?.binding?.bindingId === lease.status.binding.bindingId

export const isReservedFor = ({ status }: ClusterInstance, { metadata }: ClusterLease): boolean =>
  status?.phase === 'Leased' && status.binding?.lease.uid === metadata.uid

/** All that `toCandidate` reads from the pool, for callers that cache its results. */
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
  ].join()
})
