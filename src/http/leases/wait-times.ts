/**
 * Collects each pool's recent cluster creation times and lease durations, for estimating waits. Each replica derives
 * them from cache events and keeps them only in memory.
 */
import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { PoolTimes } from '../../core/lease/estimate.ts'
import type { Caches } from '../deps.ts'
import { isSameNamespace } from '../server/read-object.ts'

interface WaitTimes {
  of(pool: string): PoolTimes
  members(pool: string): readonly ClusterInstance[]
  close(): void
}

/** The number of recent samples that are kept: enough for a stable mean, and few enough for the mean to follow a change. */
const KEPT = 50

interface PoolSamples {
  readonly creations: number[]
  readonly holds: number[]
  /** The pool's ClusterInstances, indexed by name. */
  readonly members: Map<string, ClusterInstance>
}

export function createWaitTimes(
  { instances, leases, pools: poolCache }: Pick<Caches, 'instances' | 'leases' | 'pools'>,
  namespace: string,
): WaitTimes {
  const pools = new Map<string, PoolSamples>()
  // The UIDs of the existing leases and instances that have already given a sample, so that none is counted twice.
  const counted = new Set<string>()
  const isOurs = isSameNamespace(namespace)
  const measured = (pool: string): PoolSamples =>
    pools.getOrInsertComputed(pool, () => ({ creations: [], holds: [], members: new Map() }))
  const count = (uid: string | undefined, into: number[], took: number | undefined): void => {
    if (uid === undefined || took === undefined || took < 0 || counted.has(uid)) return
    counted.add(uid)
    into.push(took)
    if (into.length > KEPT) into.shift()
  }
  // Drops the samples of a pool that does not exist and has no members. Leases and members can name a pool that was
  // deleted or never existed.
  const forgetIfGone = (pool: string): void => {
    if (poolCache.get(namespace, pool) === undefined && pools.get(pool)?.members.size === 0) pools.delete(pool)
  }
  const unsubscribe = [
    poolCache.on(({ object }) => forgetIfGone(object.metadata.name)),
    instances.on(({ type, object }) => {
      if (!isOurs(object)) return
      const { name, uid } = object.metadata
      const pool = object.spec.poolRef?.name ?? ''
      const { creations, members } = measured(pool)
      count(uid, creations, creationMs(object))
      if (type !== 'DELETED') members.set(name, object)
      else {
        members.delete(name)
        counted.delete(uid)
        forgetIfGone(pool)
      }
    }),
    leases.on(({ type, object }) => {
      if (!isOurs(object)) return
      const { uid } = object.metadata
      count(uid, measured(object.spec.poolRef).holds, holdMs(object))
      if (type !== 'DELETED') return
      counted.delete(uid)
      forgetIfGone(object.spec.poolRef)
    }),
  ]
  return {
    of: (pool) => pools.get(pool) ?? { creations: [], holds: [] },
    members: (pool) => [...(pools.get(pool)?.members.values() ?? [])],
    close: () => {
      for (const stop of unsubscribe) stop()
    },
  }
}

function creationMs({ metadata, status }: ClusterInstance): number | undefined {
  return between(metadata.creationTimestamp, status?.readySince)
}

function holdMs({ status }: ClusterLease): number | undefined {
  return between(status?.boundAt, status?.endedAt)
}

function between(from: string | undefined, to: string | undefined): number | undefined {
  const start = parseTimestamp(from)
  const end = parseTimestamp(to)
  return start === undefined || end === undefined ? undefined : end - start
}
