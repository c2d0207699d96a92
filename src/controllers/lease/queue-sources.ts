/** Runs the binder when a change can give a queued lease a member, and reconciles the other queued leases a little later. */
import type { ConfigMap } from '../../api/builtin/core.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { ownerOf } from '../../core/access/owner.ts'
import { candidateInputs, isFree } from '../../core/lease/candidates.ts'
import { isPending, phaseOf } from '../../core/lease/lease-state.ts'
import { isQueued } from '../../core/lease/queue.ts'
import { takerOf } from '../../core/lease/team-limit.ts'
import type { Change } from '../../kube/cache/informer.ts'
import type { Controller } from '../../kube/controller/controller.ts'
import { objectKey } from '../../kube/object-key.ts'
import type { ControllerDeps } from '../deps.ts'
import { ACTIVE, type Binder, PENDING } from './binder.ts'

/**
 * The delay before the position and wait reason of queued leases are refreshed. It grows with the length of the queue,
 * to limit the cost.
 */
const REFRESH_MS = { least: 100, perLease: 5, most: 5_000 }

interface QueueState {
  readonly binder: Binder
  /** The requesters that have a lease waiting because of their quota. A quota counts leases across all pools. */
  readonly overQuota: Set<string>
}

const isPassedOver = ({ status }: ClusterLease): boolean =>
  findCondition(status?.conditions, ConditionType.Stalled)?.reason === Reason.ClientSilent

/** Subscribes to the changes that affect lease queues. Returns the functions that unsubscribe. */
export function createQueueSources(
  { caches, clock }: Pick<ControllerDeps, 'caches' | 'clock'>,
  { binder, overQuota }: QueueState,
  controller: Controller,
): (() => void)[] {
  /** The pools whose free members are about to be assigned, as a map from pool name to namespace. */
  const toAssign = new Map<string, string | undefined>()
  const refreshes = new Map<string, () => void>()
  let immediate: NodeJS.Immediate | undefined

  const assignAll = (): void => {
    immediate = undefined
    for (const [pool, namespace] of toAssign) binder.assign(namespace, pool)
    toAssign.clear()
  }
  const refreshLater = (pool: string): void => {
    const { length } = refreshes.has(pool) ? [] : caches.leases.byIndex(PENDING, pool)
    if (length === 0) return
    const ms = Math.min(REFRESH_MS.most, Math.max(REFRESH_MS.least, length * REFRESH_MS.perLease))
    const refresh = (): void => {
      refreshes.delete(pool)
      binder.invalidate(pool)
      // The reconciles are spread over the interval, so that they do not delay bindings.
      const waiting = caches.leases.byIndex(PENDING, pool)
      for (const [at, lease] of waiting.entries()) controller.enqueueAfter(objectKey(lease), (at * ms) / waiting.length)
    }
    refreshes.set(pool, clock.setTimer(ms, refresh))
  }
  const wake = (namespace: string | undefined, pool: string): void => {
    binder.invalidate(pool)
    toAssign.set(pool, namespace)
    immediate ??= setImmediate(assignAll)
    refreshLater(pool)
  }
  const wakePoolOf = ({ metadata, spec }: ClusterLease): void => wake(metadata.namespace, spec.poolRef)

  const leaseChanged = ({ type, object, old }: Change<ClusterLease>): void => {
    if (type === 'DELETED' || !isPending(object)) binder.forget(object)
    if (type === 'DELETED') freed(object)
    else if (old === undefined) binder.invalidate(object.spec.poolRef)
    else modified(old, object)
  }
  const modified = (before: ClusterLease, lease: ClusterLease): void => {
    if (phaseOf(before) !== phaseOf(lease) || isQueued(before) !== isQueued(lease)) moved(lease)
    else if (before.spec.priority !== lease.spec.priority || isPassedOver(before) !== isPassedOver(lease))
      wakePoolOf(lease)
    // A lease that has just joined the queue may have gone ahead of others, whose positions are then too good.
    else if (!before.status?.queuePosition && lease.status?.queuePosition) refreshLater(lease.spec.poolRef)
  }
  const placeChanged = ({ type, object }: Change<ConfigMap>): void => {
    const { namespace, labels } = object.metadata
    const taker = caches.leases.get(namespace, takerOf(object)?.name ?? '')
    if (taker === undefined || type === 'DELETED') wake(namespace, labels?.[Label.teamPlace] ?? '')
    else controller.enqueue(objectKey(taker))
  }
  // When a lease becomes Bound, no member is freed. The other leases then only need their position and wait reason refreshed.
  const moved = (lease: ClusterLease): void =>
    phaseOf(lease) === 'Bound' ? refreshLater(lease.spec.poolRef) : freed(lease)
  /**
   * Assigns members again after a lease has left the queue or ended, because its chosen member and its share of the
   * requester's quota may now be free.
   */
  const freed = (lease: ClusterLease): void => {
    wakePoolOf(lease)
    if (overQuota.delete(ownerOf(lease)))
      caches.leases.byIndex(ACTIVE, ownerOf(lease)).filter(isPending).forEach(wakePoolOf)
  }

  binder.onAssumed = (lease) => controller.enqueueFirst(objectKey(lease))
  binder.onWithdrawn = freed
  return [
    caches.leases.on(leaseChanged),
    caches.places.on(placeChanged),
    caches.instances.on(({ object, old }) => {
      const pool = object.spec.poolRef?.name
      if (pool !== undefined && isFree(object) && !(old && isFree(old))) wake(object.metadata.namespace, pool)
    }),
    caches.pools.on(({ type, object, old }) => {
      if (type !== 'MODIFIED' || queueInputs(object) !== (old && queueInputs(old)))
        wake(object.metadata.namespace, object.metadata.name)
    }),
    caches.policies.on(() => {
      for (const lease of caches.leases.list().filter(isPending)) {
        binder.invalidate(lease.spec.poolRef)
        controller.enqueue(objectKey(lease))
      }
    }),
    () => {
      clearImmediate(immediate)
      for (const cancel of refreshes.values()) cancel()
    },
  ]
}

/**
 * Returns the parts of a pool that affect its queue, for comparison. The exact member counts are left out, because they
 * change all the time.
 */
function queueInputs(pool: ClusterPool): string {
  const { phase, creating = 0, observedGeneration, nextAttemptAt, conditions } = pool.status ?? {}
  const findings = [ConditionType.CapacityBlocked, ConditionType.Stalled]
    .map((type) => findCondition(conditions, type))
    .map((condition) => [condition?.status, condition?.reason])
  const notice = findCondition(conditions, ConditionType.Notice)?.message
  return JSON.stringify([
    candidateInputs(pool),
    observedGeneration,
    phase,
    notice,
    creating > 0,
    nextAttemptAt,
    findings,
  ])
}
