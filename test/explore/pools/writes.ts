/** Writes to the API server of the world, by the operator and by others. */

import type { Draft } from '../../../src/api/resource.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import type { ClusterInstance } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../../src/api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../../src/api/v1alpha1/cluster-pool.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { type Fence, fits } from '../../support/fakes/write-rules.ts'
import {
  blame,
  inDeletion,
  type KindName,
  named,
  type Objects,
  replaceIn,
  setCluster,
  stored,
  type Thing,
  type World,
} from './world.ts'

export type Writer = 'operator' | 'other'

export interface Written {
  readonly world: World
  /** False if nothing was written, because the object is gone or does not match the fence. */
  readonly landed: boolean
}

const missed = (world: World): Written => ({ world, landed: false })

export function updatePool(world: World, fence: Fence, change: (pool: ClusterPool) => ClusterPool): Written {
  if (world.pool === undefined || !fits(world.pool, fence)) return missed(world)
  const serial = world.serial + 1
  const pool = stored(change(world.pool), serial)
  const early = pool === undefined && world.instances.length > 0
  const judged = blame({ ...world, serial, pool }, !early, 'I6: the pool went before its members')
  return { landed: true, world: judged }
}

export function createInstance(world: World, rendered: Draft<ClusterInstance>): Written {
  if (named(world.instances, rendered.metadata.name ?? '') !== undefined) return missed(world)
  const serial = world.serial + 2
  const instance: ClusterInstance = {
    ...rendered,
    metadata: {
      ...rendered.metadata,
      name: rendered.metadata.name!,
      uid: `u${serial - 1}`,
      resourceVersion: String(serial),
      generation: 1,
      creationTimestamp: formatTimestamp(world.now),
    },
  }
  // A created object does not appear in a lagging cache, because own writes are only overlaid on objects that are already cached.
  return { landed: true, world: { ...world, serial, instances: [...world.instances, instance] } }
}

interface Target {
  readonly name: string
  readonly fence: Fence
}

export function updateInstance(
  world: World,
  writer: Writer,
  { name, fence }: Target,
  change: (instance: ClusterInstance) => ClusterInstance,
): Written {
  const before = named(world.instances, name)
  if (before === undefined || !fits(before, fence)) return missed(world)
  const serial = world.serial + 1
  const after = stored(change(before), serial)
  const changed = { ...world, serial, instances: replaceIn(world.instances, name, after) }
  // A manual status change is not checked against the invariants, but the operator's reaction to it is.
  const judged = writer === 'other' && after !== undefined ? changed : afterInstanceWrite(changed, before, after)
  return { landed: true, world: judged }
}

export function deleteInstance(world: World, writer: Writer, target: Target): Written {
  const before = named(world.instances, target.name)
  if (before === undefined || before.metadata.deletionTimestamp !== undefined) return missed(world)
  return updateInstance(world, writer, target, (instance) => inDeletion(instance, world.now))
}

export function updateLease(
  world: World,
  { name, fence }: Target,
  change: (lease: ClusterLease) => ClusterLease,
): Written {
  const before = named(world.leases, name)
  if (before === undefined || !fits(before, fence)) return missed(world)
  const serial = world.serial + 1
  const after = stored(change(before), serial)
  // The Secret with the token is owned by the lease.
  const tokens = after === undefined ? world.tokens.filter((uid) => uid !== before.metadata.uid) : world.tokens
  const changed = { ...world, serial, tokens, leases: replaceIn(world.leases, name, after) }
  const isOwed = before.spec.cleanupMode === 'VerifiedDestroy' && Boolean(before.status?.boundAt)
  const isUnread = isOwed && before.metadata.annotations?.[Annotation.teardownReceiptAcknowledged] === undefined
  return {
    landed: true,
    world: blame(
      changed,
      after !== undefined || !isUnread,
      `Receipt: ${name} went before its receipt was acknowledged`,
    ),
  }
}

export function deleteLease(world: World, target: Target): Written {
  const before = named(world.leases, target.name)
  if (before === undefined || before.metadata.deletionTimestamp !== undefined) return missed(world)
  return updateLease(world, target, (lease) => inDeletion(lease, world.now))
}

/** A write of the operator. */
export function update(world: World, kind: KindName, target: Target, change: (object: Thing) => Thing): Written {
  if (kind === 'pool') return updatePool(world, target.fence, (pool) => change(pool) as ClusterPool)
  if (kind === 'leases') return updateLease(world, target, (lease) => change(lease) as ClusterLease)
  return updateInstance(world, 'operator', target, (instance) => change(instance) as ClusterInstance)
}

/** Checks a single write: a used member is never Ready again, a leased one is never deleted, and a removed one leaves nothing behind. */
function afterInstanceWrite(world: World, before: ClusterInstance, after: ClusterInstance | undefined): World {
  const { uid = '', name } = before.metadata
  const phase = after?.status?.phase
  const wasUsed = world.used.includes(uid)
  let next = blame(world, !(phase === 'Ready' && wasUsed), `I2: used member ${name} became Ready again`)
  const again = phase === 'Leased' && wasUsed && before.status?.phase !== 'Leased'
  // Restoring the record of the member's previous lease is not a new lease, even if that lease has ended while the watch lagged.
  const isRestored = world.leases.some(
    ({ metadata, status }) =>
      metadata.uid === after?.status?.leaseRef?.uid &&
      Boolean(status?.boundAt) &&
      status?.binding?.instance.uid === uid,
  )
  next = blame(next, !again || isRestored, `I2: used member ${name} is leased again`)
  if (phase === 'Leased' && !wasUsed) next = { ...next, used: [...next.used, uid] }
  const recycled = before.status?.phase !== 'Recycling' && phase === 'Recycling' && isHeld(world, uid)
  next = blame(next, !recycled, `I6: ${name} was recycled under a live lease`)
  const sick = after?.status?.conditions?.some(({ reason }) => reason === 'HealthCheckFailed') ?? false
  const patient = (before.status?.healthFailures ?? 0) + 1 >= FAILURE_THRESHOLD
  next = blame(
    next,
    !sick || phase !== 'Recycling' || before.status?.phase !== 'Ready' || patient,
    `Health: ${name} goes before its probe failed ${FAILURE_THRESHOLD} times`,
  )
  if (after !== undefined) return next
  next = blame(next, !isHeld(world, uid), `I6: leased member ${name} was deleted`)
  const isAbandoned = before.metadata.annotations?.[Annotation.quarantineRelease] !== undefined
  next = blame(next, isAbandoned || !world.clusters.has(uid), `I9: ${name} is gone and its cluster is still there`)
  return {
    ...setCluster(next, uid, undefined),
    used: next.used.filter((other) => other !== uid),
    kubeconfigs: next.kubeconfigs.filter((other) => other !== uid),
  }
}

/** `healthCheck.failureThreshold` of the explored pools. */
export const FAILURE_THRESHOLD = 2

/** Whether a lease that is Bound, and not being deleted by hand, names the member. */
export const isHeld = ({ leases, instances }: Objects, uid: string): boolean =>
  leases.some(
    ({ metadata, status }) =>
      status?.phase === 'Bound' &&
      metadata.deletionTimestamp === undefined &&
      (status.binding?.instance ?? named(instances, status.clusterName ?? '')?.metadata)?.uid === uid,
  )
