/**
 * Decides which of a principal's lease requests are admitted, all from one snapshot of its leases. Requests are handled
 * in the order of arrival, and the first case that matches applies:
 * 1. A lease already exists for the idempotency key: that lease is returned, or the request is refused if it differs.
 * 2. The principal has as many leases as it may: `quota_exhausted`.
 * 3. The lease would add to too many unacknowledged receipts: `receipts_unacknowledged`.
 * 4. An active lease has the alias: `alias_in_use`.
 * 5. The pool cannot serve the request: it is refused with the pool's reason.
 * 6. Otherwise the request is admitted.
 */
import type { ClusterLease } from '../../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../../api/v1alpha1/cluster-pool.ts'
import { leaseName } from '../../../api/v1alpha1/labels.ts'
import { isAcknowledged, isFinal } from '../../cleanup/receipt.ts'
import { isActive } from '../lease-state.ts'
import type { LeaseRequest } from './request.ts'
import { isRefusal, type LeaseRefusal } from './request.ts'

export interface AdmissionEntry {
  readonly id: string
  /** The name of the lease to be created. It is empty for a quota slot that an operator replica has reserved in advance. */
  readonly lease: string
  readonly alias?: string
  /** The time of the admission, in epoch milliseconds. */
  readonly at: number
}

export interface Candidate {
  readonly request: LeaseRequest
  /** Random hex digits for the lease's name. They are not used if the request has an idempotency key. */
  readonly nameHex: string
  readonly entryId: string
  /** Returns the requested pool, or a refusal if the pool cannot serve the request. */
  checkPool(): ClusterPool | LeaseRefusal
}

export type Decision =
  | { readonly kind: 'existing'; readonly lease: ClusterLease }
  /** A request with the same idempotency key has just been admitted, earlier in this batch or by another replica. */
  | { readonly kind: 'sameAs'; readonly entry: AdmissionEntry }
  | { readonly kind: 'refused'; readonly refusal: LeaseRefusal }
  | { readonly kind: 'admitted'; readonly entry: AdmissionEntry; readonly pool: ClusterPool }

export interface World {
  /** All leases of the principal, including those that have ended. */
  readonly leases: readonly ClusterLease[]
  /** The requests that have been admitted, but whose leases are not visible yet. */
  readonly pending: readonly AdmissionEntry[]
  readonly now: number
}

export function decide(candidates: readonly Candidate[], world: World): Decision[] {
  const admitted: AdmissionEntry[] = []
  return candidates.map((candidate) => {
    const decision = decideOne(candidate, { ...world, pending: [...world.pending, ...admitted] })
    if (decision.kind === 'admitted') admitted.push(decision.entry)
    return decision
  })
}

function decideOne(candidate: Candidate, world: World): Decision {
  const { request } = candidate
  const name = nameFor(candidate)
  const same = request.idempotency === undefined ? undefined : replay(request, name, world)
  if (same !== undefined) return same
  const pool =
    overQuota(request, world) ?? tooManyReceipts(request, world) ?? aliasTaken(request, world) ?? candidate.checkPool()
  if (isRefusal(pool)) return { kind: 'refused', refusal: pool }
  const alias = request.alias === undefined ? {} : { alias: request.alias }
  return { kind: 'admitted', pool, entry: { id: candidate.entryId, lease: name, at: world.now, ...alias } }
}

/**
 * Returns the name of the new lease. It is derived from the idempotency key, if there is one, so that two replicas that
 * get the same request try to create the same object.
 */
export function nameFor({ request, nameHex }: Pick<Candidate, 'request' | 'nameHex'>): string {
  return leaseNameOf(request.idempotency?.keyHash ?? nameHex)
}

export const leaseNameOf = (hex: string): string => leaseName(hex.slice(0, 12))

function replay(request: LeaseRequest, name: string, world: World): Decision | undefined {
  const lease = world.leases.find((one) => one.metadata.name === name)
  if (lease !== undefined) return compareReplay(request, lease)
  const entry = world.pending.find((one) => one.lease === name)
  return entry === undefined ? undefined : { kind: 'sameAs', entry }
}

export function compareReplay(request: LeaseRequest, lease: ClusterLease): Decision {
  const { idempotency } = lease.spec
  if (
    idempotency?.keyHash === request.idempotency?.keyHash &&
    idempotency?.requestHash === request.idempotency?.requestHash
  ) {
    return { kind: 'existing', lease }
  }
  const detail = 'The key belongs to an earlier request whose body was different; use a new key for a new request'
  return { kind: 'refused', refusal: { reason: 'idempotency_mismatch', detail, field: 'idempotencyKey' } }
}

function overQuota({ principal }: LeaseRequest, { leases, pending }: World): LeaseRefusal | undefined {
  const cap = principal.rule.maxConcurrentLeases
  const held = leases.filter(isActive).length + pending.length
  if (held < cap) return undefined
  const kept = leases.filter((lease) => isActive(lease) && lease.status?.keptAt !== undefined)
  const names = kept.slice(0, 5).map(({ metadata }) => metadata.name)
  const ofThem = kept.length === 0 ? '' : `, ${kept.length} of them kept after a failure (${names.join(', ')})`
  return {
    reason: 'quota_exhausted',
    error: `Concurrent lease limit (${cap}) reached`,
    detail: `You have ${held} active leases${ofThem}; release one first`,
  }
}

/**
 * With this many unacknowledged teardown receipts, a principal is refused new leases that would produce more. The limit
 * is needed because Kobe keeps a receipt until it is acknowledged.
 */
const MAX_UNACKNOWLEDGED = 100

function tooManyReceipts({ cleanupMode }: LeaseRequest, { leases }: World): LeaseRefusal | undefined {
  if (cleanupMode !== 'VerifiedDestroy') return undefined
  const unread = leases.filter((lease) => isFinal(lease.status?.teardownReceipt) && !isAcknowledged(lease))
  if (unread.length < MAX_UNACKNOWLEDGED) return undefined
  return {
    reason: 'receipts_unacknowledged',
    detail: `You have ${unread.length} unacknowledged receipts, and the limit is ${MAX_UNACKNOWLEDGED}. Store and acknowledge them, for example with \`kobe receipt ${unread[0]?.metadata.name} --ack\`; \`kobe list --all\` shows their leases`,
    field: 'cleanup_mode',
  }
}

function aliasTaken({ alias }: LeaseRequest, { leases, pending }: World): LeaseRefusal | undefined {
  if (alias === undefined) return undefined
  const holder = leases.find((lease) => isActive(lease) && lease.spec.alias === alias)?.metadata.name
  const taken = holder ?? pending.find((entry) => entry.alias === alias)?.lease
  if (taken === undefined) return undefined
  return {
    reason: 'alias_in_use',
    error: `Alias '${alias}' is already in use by an active lease`,
    detail: `Lease ${taken} has this alias; release it or choose another`,
    field: 'alias',
  }
}
