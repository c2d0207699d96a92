/**
 * Builds the status for each state transition of a lease. Each function returns the whole new status, so that a
 * transition takes a single write.
 */
import { parseDuration } from '../../api/duration.ts'
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease, LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import { ConditionType } from '../../api/v1alpha1/conditions.ts'
import type { LeaseBinding } from '../../api/v1alpha1/lease-binding.ts'
import { LeasePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { isFromHttp } from '../access/lease-grant.ts'
import { effectiveTtlMs } from '../access/ttl.ts'
import { type Finding, withFindings } from '../findings.ts'
import { sameStatus } from '../status-equality.ts'
import type { LeaseObserved } from './observed.ts'
import { memberUrl } from './url.ts'

export const DEFAULT_MAX_EXTENSIONS = 2

export const NEW_LEASE_STATUS: LeaseStatus = {
  phase: LeasePhase.Pending,
  queuePosition: 0,
  extensionsCount: 0,
  maxExtensions: 0,
}

export const leaseStatusOf = (lease: ClusterLease): LeaseStatus => ({ ...NEW_LEASE_STATUS, ...lease.status })

/** Whether a planned status has to be written. A missing status equals that of a new lease. */
export const leaseStatusChanged = (lease: ClusterLease, planned: LeaseStatus): boolean =>
  !sameStatus(leaseStatusOf(lease), planned)

export interface LeaseCause {
  readonly reason: Reason
  readonly message: string
}

const STALLING: ReadonlySet<Reason> = new Set([Reason.NotAllowed, Reason.ClientSilent])

interface LeaseConditions {
  readonly bound: boolean
  readonly satisfiable: boolean
  readonly cause: LeaseCause
}

function withConditions(lease: ClusterLease, status: LeaseStatus, standing: LeaseConditions, now: number): LeaseStatus {
  const { bound, satisfiable, cause } = standing
  const generation: Pick<LeaseStatus, 'observedGeneration'> = omitUndefined({
    observedGeneration: lease.metadata.generation,
  })
  const of = (holds: boolean): Finding => ({
    status: holds ? 'True' : 'False',
    reason: cause.reason,
    message: cause.message,
  })
  // An ended lease never becomes Ready again, and a refused or abandoned one not until someone intervenes, so all are Stalled.
  const ended = status.phase === LeasePhase.Released || status.phase === LeasePhase.Expired
  const conditions = withFindings(
    status.conditions,
    [
      [ConditionType.Bound, of(bound)],
      [ConditionType.Ready, of(bound)],
      [ConditionType.Satisfiable, of(satisfiable)],
      [ConditionType.Stalled, ended || STALLING.has(cause.reason) ? of(true) : undefined],
    ],
    { generation: lease.metadata.generation, now },
  )
  return { ...status, ...generation, conditions }
}

/** Returns the status of a queued lease, with the reason why it waits. A failed binding is cleared. */
export function waitingStatus(lease: ClusterLease, position: number, cause: LeaseCause, now: number): LeaseStatus {
  const { binding: _lost, ...before } = leaseStatusOf(lease)
  const status = { ...before, queuePosition: position, message: cause.message }
  return withConditions(lease, status, { bound: false, satisfiable: false, cause }, now)
}

export function boundStatus(observed: LeaseObserved, binding: LeaseBinding, now: number): LeaseStatus {
  const { lease, policy } = observed
  const { message: _waiting, ...before } = leaseStatusOf(lease)
  const status: LeaseStatus = {
    ...before,
    phase: LeasePhase.Bound,
    clusterName: binding.instance.name,
    binding,
    boundAt: formatTimestamp(now),
    lastHeartbeat: formatTimestamp(now),
    expiresAt: formatTimestamp(now + ttlOf(observed).ttlMs),
    queuePosition: 0,
    extensionsCount: 0,
    maxExtensions: policy?.maxExtensions ?? DEFAULT_MAX_EXTENSIONS,
  }
  const instance = observed.bound.state === 'found' ? observed.bound.instance : undefined
  const member = [instance, ...observed.instances].find((one) => one?.metadata.uid === binding.instance.uid)
  const url = member && memberUrl(member)
  if (url !== undefined) status.url = url
  const idleTimeout = lease.spec.idleTimeout === undefined ? observed.pool?.spec.idleTimeout : undefined
  if (idleTimeout !== undefined) status.idleTimeout = idleTimeout
  const bound = withConditions(
    lease,
    status,
    { bound: true, satisfiable: true, cause: boundTo(binding.instance.name) },
    now,
  )
  // Whoever made a lease with kubectl can read its token from the Secret, so Kobe would not see it being collected.
  if (lease.spec.awaited === undefined || !isFromHttp(lease)) return bound
  const context = { generation: lease.metadata.generation, now }
  return { ...bound, conditions: withFindings(bound.conditions, [[ConditionType.Uncollected, UNCOLLECTED]], context) }
}

const UNCOLLECTED: Finding = {
  status: 'True',
  reason: Reason.Bound,
  message: 'the client that waited for the lease has not collected its cluster',
}

const boundTo = (instance: string | undefined): LeaseCause => ({
  reason: Reason.Bound,
  message: `bound to ${instance}`,
})

/** Returns the status of a bound lease whose cluster is down because of `outage`, or is up again if that is undefined. */
export function readinessStatus(
  lease: ClusterLease,
  outage: Omit<Finding, 'status'> | undefined,
  now: number,
): LeaseStatus {
  const { message: _outage, ...before } = leaseStatusOf(lease)
  const ready: Finding = outage ? { status: 'False', ...outage } : { status: 'True', ...boundTo(before.clusterName) }
  const context = { generation: lease.metadata.generation, now }
  const conditions = withFindings(before.conditions, [[ConditionType.Ready, ready]], context)
  return omitUndefined({ ...before, conditions, message: outage?.message })
}

/** Returns the status of an ended lease. `binding` is kept, because it names the instance to release. */
export function endedStatus(
  lease: ClusterLease,
  phase: 'Released' | 'Expired',
  cause: LeaseCause,
  now: number,
): LeaseStatus {
  const { url: _ended, ...before } = leaseStatusOf(lease)
  const status = { ...before, phase, queuePosition: 0, endedAt: formatTimestamp(now), message: cause.message }
  const satisfiable = before.phase === LeasePhase.Bound
  return withConditions(lease, status, { bound: false, satisfiable, cause }, now)
}

/** Returns the status after the requester releases the cluster or cancels a queued lease. */
export function releasedStatus(lease: ClusterLease, now: number): LeaseStatus {
  const bound = leaseStatusOf(lease).phase === LeasePhase.Bound
  const cause = bound
    ? { reason: Reason.Released, message: 'released by its requester' }
    : { reason: Reason.Cancelled, message: 'cancelled by its requester' }
  return endedStatus(lease, LeasePhase.Released, cause, now)
}

/** Returns the TTL, the requested or else the pool's, within the `maxTtl` of policy and pool. `unreadable` is true if the requested TTL could not be parsed. */
export function ttlOf({ lease, pool, policy }: Pick<LeaseObserved, 'lease' | 'pool' | 'policy'>): {
  readonly ttlMs: number
  readonly unreadable: boolean
} {
  const asked = parseDuration(lease.spec.ttl)
  return { ttlMs: effectiveTtlMs(asked, pool, policy?.maxTtlMs), unreadable: asked === undefined }
}

/**
 * Returns when a Bound lease expires, in epoch milliseconds. If `expiresAt` is missing or invalid, the expiry is
 * derived from `boundAt`. If that is unusable too, the result is 0.
 */
export function expiryOf(observed: Pick<LeaseObserved, 'lease' | 'pool' | 'policy'>): number {
  const { expiresAt, boundAt } = leaseStatusOf(observed.lease)
  const recorded = parseTimestamp(expiresAt)
  if (recorded !== undefined) return recorded
  const start = parseTimestamp(boundAt)
  return start === undefined ? 0 : start + ttlOf(observed).ttlMs
}
