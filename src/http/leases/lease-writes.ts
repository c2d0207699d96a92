/**
 * Writes to a lease: release, extend, heartbeat. Each is a read-modify-write that retries on conflict, so
 * callers do not see conflicts.
 */

import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease, LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { CLUSTER_LEASES } from '../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { PolicyFinder } from '../../core/access/lease-grant.ts'
import { usedStatus } from '../../core/lease/idle.ts'
import { isOver } from '../../core/lease/lease-state.ts'
import { endedStatus, releasedStatus } from '../../core/lease/lease-status.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import { isKubeError } from '../../kube/errors.ts'
import { assertStatusStored, StatusPrunedError } from '../../kube/pruned-status.ts'
import { ApiError } from '../errors.ts'
import { decideExtension } from './extension.ts'
import type { LeaseStore } from './lease-store.ts'

export interface LeaseWrites {
  /**
   * A no-op for an ended lease. Throws `lease_not_found` if it does not exist.
   * @param revocation set if somebody other than its holder ends it: what the holder is told
   */
  release(lease: ClusterLease, revocation?: string): Promise<void>
  /** Returns the lease with its new expiry. */
  extend(lease: ClusterLease, extensionMs: number): Promise<ClusterLease>
  heartbeat(lease: ClusterLease): Promise<ClusterLease>
  /**
   * Records use at `at` (epoch milliseconds, default now). Returns false without writing if other activity was stored since
   * `lease` was read.
   */
  use(lease: ClusterLease, at?: number): Promise<boolean>
}

interface LeaseWritesDeps {
  readonly client: KubeClient
  readonly clock: Clock
  readonly store: LeaseStore
  readonly namespace: string
  readonly findPolicy: PolicyFinder
  readonly onStatusPruned?: ((error: StatusPrunedError) => void) | undefined
}

/** Status fields to set; `undefined`: leave the lease as it is. */
type Change = (lease: ClusterLease) => Partial<LeaseStatus> | undefined

const ATTEMPTS = 8

export function createLeaseWrites(deps: LeaseWritesDeps): LeaseWrites {
  const { clock, findPolicy } = deps
  return {
    async release(lease, revocation) {
      await change(deps, lease, (now) => {
        if (isOver(now)) return undefined
        return revocation === undefined
          ? releasedStatus(now, clock.now())
          : endedStatus(now, 'Released', { reason: Reason.Revoked, message: revocation }, clock.now())
      })
    },
    extend: async (lease, extensionMs) =>
      change(deps, await deps.store.recheck(lease), (now) => {
        const decision = decideExtension({ lease: now, extensionMs, findPolicy, now: clock.now() })
        if (decision instanceof ApiError) throw decision
        return decision
      }),
    heartbeat: (lease) =>
      change(deps, lease, (now) => {
        if (isOver(now)) throw new ApiError('lease_ended', omitUndefined({ detail: now.status?.message }))
        const last = parseTimestamp(now.status?.lastHeartbeat) ?? 0
        // Timestamps have whole seconds, so a second heartbeat within one is a no-op. A future timestamp is clock skew.
        return Math.abs(clock.now() - last) < 1000 ? undefined : { lastHeartbeat: formatTimestamp(clock.now()) }
      }),
    async use(lease, at = clock.now()) {
      const before = lease.status?.lastHeartbeat
      let stored = false
      await change(deps, lease, (now) => {
        const status = isOver(now) || now.status?.lastHeartbeat !== before ? undefined : usedStatus(now, at)
        stored = status !== undefined
        return status
      })
      return stored
    },
  }
}

async function change(deps: LeaseWritesDeps, lease: ClusterLease, decide: Change): Promise<ClusterLease> {
  const name = lease.metadata.name
  let current: ClusterLease | undefined = lease
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    // A different UID means a different lease.
    if (current === undefined || current.metadata.uid !== lease.metadata.uid) throw new ApiError('lease_not_found')
    const status = decide(current)
    if (status === undefined) return current
    const written = await tryWrite(deps, current, status)
    if (written !== undefined) return written
    current = await deps.store.refresh(name)
  }
  throw new ApiError('conflict_retryable', {
    detail: `${ATTEMPTS} attempts conflicted with other writers; retry the request`,
  })
}

/** Undefined on a write conflict. */
async function tryWrite(
  deps: LeaseWritesDeps,
  lease: ClusterLease,
  status: Partial<LeaseStatus>,
): Promise<ClusterLease | undefined> {
  try {
    const written = await writeStatus(deps, lease, status)
    deps.store.wrote(written)
    assertStatusStored(CLUSTER_LEASES, { ...lease.status, ...status }, written)
    return written
  } catch (error) {
    if (isKubeError(error, 'NotFound')) throw new ApiError('lease_not_found')
    if (isKubeError(error, 'Conflict')) return undefined
    if (!(error instanceof StatusPrunedError)) throw error
    deps.onStatusPruned?.(error)
    throw new ApiError('kubernetes_unavailable', { detail: error.message })
  }
}

function writeStatus(
  { client, namespace }: LeaseWritesDeps,
  lease: ClusterLease,
  status: Partial<LeaseStatus>,
): Promise<ClusterLease> {
  const { name, uid, resourceVersion } = lease.metadata
  const body = { metadata: { uid, resourceVersion }, status }
  return client.patch(CLUSTER_LEASES, { name, namespace }, { type: 'merge', body }, { subresource: 'status' })
}
