/**
 * Writes the status of a lease, for example to release or extend it or to record a heartbeat. After a conflict, a write
 * reads the lease again and retries.
 */

import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease, LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import { ConditionType, findCondition, setCondition } from '../../api/v1alpha1/conditions.ts'
import type { JobResult } from '../../api/v1alpha1/pool-revisions.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { CLUSTER_LEASES } from '../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { collectedStatus, usedStatus } from '../../core/lease/idle.ts'
import { isOver, phaseOf } from '../../core/lease/lease-state.ts'
import { endedStatus, type LeaseCause, releasedStatus } from '../../core/lease/lease-status.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { refOf } from '../../kube/client/request-path.ts'
import type { Clock } from '../../kube/clock.ts'
import { fenceOf } from '../../kube/fenced-patch.ts'
import { assertStatusStored, StatusPrunedError } from '../../kube/pruned-status.ts'
import { ApiError } from '../errors.ts'
import { updateWithRetry } from '../server/update-with-retry.ts'
import { decideExtension, decideKeep, type Extension } from './extension.ts'
import type { LeaseStore } from './lease-store.ts'

export interface Release {
  readonly job?: JobResult | undefined
  /** Set if the caller means to leave the queue, and has not agreed to destroy a cluster. */
  readonly ifPhase?: 'Pending' | undefined
}

export interface LeaseWrites {
  /**
   * Releases a lease, and does nothing if it has already ended. If somebody other than the holder releases it,
   * `revocation` is the message for the holder.
   * @throws ApiError `lease_not_found` if the lease does not exist, or `lease_changed` if it is not in `ifPhase`.
   */
  release(lease: ClusterLease, end?: Release & { readonly revocation?: string }): Promise<void>
  /** Extends the lease, and returns it with its new expiry. `isRepeat` is true if an earlier request had made this extension. */
  extend(
    lease: ClusterLease,
    extension: Extension,
  ): Promise<{ readonly lease: ClusterLease; readonly isRepeat: boolean }>
  keep(lease: ClusterLease, extension: Extension, job?: JobResult): Promise<ClusterLease>
  heartbeat(lease: ClusterLease): Promise<ClusterLease>
  /** Records that a waiting client has come for its cluster. Returns the lease as it is then, which may have ended. */
  collect(lease: ClusterLease): Promise<ClusterLease>
  /** Withdraws the promise of a lease's client to wait for it. */
  stopWaiting(lease: ClusterLease): Promise<ClusterLease>
  /**
   * Records use at `at` (epoch milliseconds, default now). Returns false without writing if other activity was stored since
   * `lease` was read.
   */
  use(lease: ClusterLease, at?: number): Promise<boolean>
  /** Records in the lease's `SessionCut` condition that this replica is closing one of the holder's sessions. */
  recordCut(leaseName: string, cause: LeaseCause): Promise<void>
}

interface LeaseWritesDeps {
  readonly client: KubeClient
  readonly clock: Clock
  readonly store: LeaseStore
  readonly namespace: string
  readonly onStatusPruned?: ((error: StatusPrunedError) => void) | undefined
}

const BOUND_MEANWHILE =
  'Nothing was released, because the cluster may be in use by now. To destroy it, release the lease again'

/** Returns the status fields to set, or undefined to leave the lease unchanged. */
type Change = (lease: ClusterLease) => Partial<LeaseStatus> | undefined

export function createLeaseWrites(deps: LeaseWritesDeps): LeaseWrites {
  const { clock } = deps
  return {
    async release(lease, { revocation, job, ifPhase } = {}) {
      await change(deps, lease, (now) => {
        if (isOver(now)) return undefined
        if (ifPhase !== undefined && phaseOf(now) !== ifPhase)
          throw new ApiError('lease_changed', { detail: BOUND_MEANWHILE })
        return revocation === undefined
          ? withJob(now, releasedStatus(now, clock.now()), job)
          : endedStatus(now, 'Released', { reason: Reason.Revoked, message: revocation }, clock.now())
      })
    },
    async extend(lease, extension) {
      let isRepeat = false
      const extended = await change(deps, await deps.store.recheck(lease), (now) => {
        const status = decideExtension(now, extension, clock.now())
        isRepeat = status === undefined
        return status
      })
      return { lease: extended, isRepeat }
    },
    keep: async (lease, extension, job) =>
      change(deps, await deps.store.recheck(lease), (now) =>
        withJob(now, decideKeep(now, extension, clock.now()), job),
      ),
    collect: (lease) => change(deps, lease, collectedStatus),
    heartbeat: async (lease) =>
      change(deps, await change(deps, lease, collectedStatus), (now) => {
        if (isOver(now)) throw new ApiError('lease_ended', omitUndefined({ detail: now.status?.message }))
        const last = parseTimestamp(now.status?.lastHeartbeat) ?? 0
        // Timestamps have whole seconds, so a heartbeat within a second of the stored one is not written. A stored time
        // further in the future comes from clock skew, and is overwritten.
        return Math.abs(clock.now() - last) < 1000 ? undefined : { lastHeartbeat: formatTimestamp(clock.now()) }
      }),
    stopWaiting: (lease) =>
      updateWithRetry({ read: deps.store.refresh, notFound: 'lease_not_found' }, lease, (now) =>
        withdrawPromise(deps, now),
      ),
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
        // An `ExitCodeLost` condition is never overwritten, because a later closed session must not hide that a
        // command's result is unknown.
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

/**
 * Adds the result of a CI job to a status. Only a Bound lease gets a result, and a result that it already has is kept,
 * so that each lease counts as at most one job.
 */
function withJob(
  lease: ClusterLease,
  status: LeaseStatus | undefined,
  job: JobResult | undefined,
): LeaseStatus | undefined {
  return status && job && phaseOf(lease) === 'Bound' ? { job, ...status } : status
}

async function withdrawPromise({ client, store }: LeaseWritesDeps, lease: ClusterLease): Promise<ClusterLease> {
  if (!lease.spec.awaited) return lease
  const body = { metadata: fenceOf(lease), spec: { awaited: false } }
  const written = await client.patch(CLUSTER_LEASES, refOf(lease), { type: 'merge', body })
  store.wrote(written)
  return written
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
    // An outdated CRD drops `extensionKeys` but stores the new expiry. An error would make the client extend again.
    assertStatusStored(CLUSTER_LEASES, { ...lease.status, ...status, extensionKeys: undefined }, written)
    return written
  } catch (error) {
    if (!(error instanceof StatusPrunedError)) throw error
    onStatusPruned?.(error)
    throw new ApiError('kubernetes_unavailable', { detail: error.message })
  }
}
