/**
 * Writes to a lease: release, extend, heartbeat. Each is a read-modify-write that retries on conflict, so
 * callers do not see conflicts.
 */

import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease, LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import { ConditionType, findCondition, setCondition } from '../../api/v1alpha1/conditions.ts'
import type { JobResult } from '../../api/v1alpha1/pool-revisions.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { CLUSTER_LEASES } from '../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { PolicyFinder } from '../../core/access/lease-grant.ts'
import type { GivesRoot } from '../../core/access/rule.ts'
import { usedStatus } from '../../core/lease/idle.ts'
import { isOver, phaseOf } from '../../core/lease/lease-state.ts'
import { endedStatus, type LeaseCause, releasedStatus } from '../../core/lease/lease-status.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import { assertStatusStored, StatusPrunedError } from '../../kube/pruned-status.ts'
import { ApiError } from '../errors.ts'
import { updateWithRetry } from '../server/update-with-retry.ts'
import { decideExtension, decideKeep } from './extension.ts'
import type { LeaseStore } from './lease-store.ts'

export interface LeaseWrites {
  /**
   * A no-op for an ended lease. Throws `lease_not_found` if it does not exist.
   * `revocation` is set if somebody other than its holder ends it: what the holder is told
   */
  release(
    lease: ClusterLease,
    end?: { readonly revocation?: string; readonly job?: JobResult | undefined },
  ): Promise<void>
  /** Returns the lease with its new expiry. */
  extend(lease: ClusterLease, extensionMs: number): Promise<ClusterLease>
  keep(lease: ClusterLease, keepMs: number, job?: JobResult): Promise<ClusterLease>
  heartbeat(lease: ClusterLease): Promise<ClusterLease>
  /**
   * Records use at `at` (epoch milliseconds, default now). Returns false without writing if other activity was stored since
   * `lease` was read.
   */
  use(lease: ClusterLease, at?: number): Promise<boolean>
  /** Tells the holder that this replica cuts one of its sessions. */
  recordCut(leaseName: string, cause: LeaseCause): Promise<void>
}

interface LeaseWritesDeps {
  readonly client: KubeClient
  readonly clock: Clock
  readonly store: LeaseStore
  readonly namespace: string
  readonly givesRoot?: GivesRoot | undefined
  readonly findPolicy: PolicyFinder
  readonly onStatusPruned?: ((error: StatusPrunedError) => void) | undefined
}

/** Returns the status fields to set, or undefined to leave the lease unchanged. */
type Change = (lease: ClusterLease) => Partial<LeaseStatus> | undefined

export function createLeaseWrites(deps: LeaseWritesDeps): LeaseWrites {
  const { clock, findPolicy, givesRoot } = deps
  return {
    async release(lease, { revocation, job } = {}) {
      await change(deps, lease, (now) => {
        if (isOver(now)) return undefined
        return revocation === undefined
          ? withJob(now, releasedStatus(now, clock.now()), job)
          : endedStatus(now, 'Released', { reason: Reason.Revoked, message: revocation }, clock.now())
      })
    },
    extend: async (lease, extensionMs) =>
      change(deps, await deps.store.recheck(lease), (now) => {
        const decision = decideExtension({ lease: now, extensionMs, findPolicy, givesRoot, now: clock.now() })
        if (decision instanceof ApiError) throw decision
        return decision
      }),
    keep: async (lease, extensionMs, job) =>
      change(deps, await deps.store.recheck(lease), (now) =>
        withJob(now, decideKeep({ lease: now, extensionMs, findPolicy, givesRoot, now: clock.now() }), job),
      ),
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
    async recordCut(leaseName, cause) {
      const lease = deps.store.peek(leaseName)
      if (lease === undefined) return
      await change(deps, lease, (now) => {
        const conditions = now.status?.conditions
        // A later cut must not hide that a command's result is unknown.
        if (isOver(now) || findCondition(conditions, ConditionType.SessionCut)?.reason === Reason.ExitCodeLost)
          return undefined
        return {
          conditions: setCondition(
            conditions,
            { type: ConditionType.SessionCut, status: 'True', ...cause },
            clock.now(),
          ),
        }
      })
    },
  }
}

/** A lease counts as one job, and only if it had a cluster. */
function withJob(
  lease: ClusterLease,
  status: LeaseStatus | undefined,
  job: JobResult | undefined,
): LeaseStatus | undefined {
  return status && job && phaseOf(lease) === 'Bound' ? { job, ...status } : status
}

function change(deps: LeaseWritesDeps, lease: ClusterLease, decide: Change): Promise<ClusterLease> {
  return updateWithRetry({ read: deps.store.refresh, notFound: 'lease_not_found' }, lease, async (current) => {
    const status = decide(current)
    return status === undefined ? current : await writeStatus(deps, current, status)
  })
}

async function writeStatus(
  { client, namespace, store, onStatusPruned }: LeaseWritesDeps,
  lease: ClusterLease,
  status: Partial<LeaseStatus>,
): Promise<ClusterLease> {
  const { name, uid, resourceVersion } = lease.metadata
  const patch = { type: 'merge', body: { metadata: { uid, resourceVersion }, status } } as const
  const written = await client.patch(CLUSTER_LEASES, { name, namespace }, patch, { subresource: 'status' })
  store.wrote(written)
  try {
    assertStatusStored(CLUSTER_LEASES, { ...lease.status, ...status }, written)
    return written
  } catch (error) {
    if (!(error instanceof StatusPrunedError)) throw error
    onStatusPruned?.(error)
    throw new ApiError('kubernetes_unavailable', { detail: error.message })
  }
}
