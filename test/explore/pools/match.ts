/** Defines when the desired state is reached and when the world has settled. Convergence requires reaching it once the spec stops changing. */

import type { ClusterInstance } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../../src/api/v1alpha1/cluster-lease.ts'
import type { ClusterPool, PoolStatus } from '../../../src/api/v1alpha1/cluster-pool.ts'
import { fallbackWrong, NEVER_WORKS } from './broken-templates.ts'
import { momentOf } from './encode-status.ts'
import { isReady } from './invariants.ts'
import { describe, passesOf } from './pass.ts'
import { asServed, isWithdrawn } from './revisions.ts'
import { snapshotsWrong, withoutGoldens } from './snapshots.ts'
import { hasBadGate, hashOf, TICK_MS, type World } from './world.ts'

export function match(whole: World): 'yes' | 'excused' | { readonly missing: string } {
  const world = withoutGoldens(whole)
  const pool = asServed(world)
  const isGoing = pool === undefined || pool.metadata.deletionTimestamp !== undefined
  const missing = snapshotsWrong(whole, pool) ?? (isGoing ? afterDeletion(world) : alive(world, pool))
  if (missing === undefined) return 'yes'
  if (pool === undefined || !(NEVER_WORKS.has(pool.spec.cluster.version) || hasBadGate(pool.spec))) return { missing }
  const unserved = fallbackWrong(world, pool) ?? surplusWrong(world, pool)
  return unserved === undefined ? 'excused' : { missing: unserved }
}

/** After the pool is deleted, nothing may remain except what leases still hold. */
function afterDeletion(world: World): string | undefined {
  const { instances, leases, clusters, pool } = world
  if (instances.some((instance) => !isHeldNow(world, instance))) return 'a member is left that nobody holds'
  if (pool !== undefined && instances.length === 0) return 'the pool stays although it is empty'
  if (clusters.size !== instances.length) return 'a cluster is left without a member'
  return leases.some(({ status }) => status?.phase !== 'Bound') ? 'a lease is left that is not bound' : undefined
}

function alive(world: World, pool: ClusterPool): string | undefined {
  return membersWrong(world, pool) ?? leasesWrong(world, pool) ?? countWrong(world, pool) ?? statusWrong(world, pool)
}

function membersWrong(world: World, pool: ClusterPool): string | undefined {
  const { instances, clusters } = world
  for (const instance of instances) {
    if (!isReady(instance) && !isHeldNow(world, instance))
      return `a member is ${instance.status?.phase ?? 'new'} and not held`
    if (isReady(instance) && world.used.includes(instance.metadata.uid ?? '')) return 'I2: a used member is Ready'
    if (isReady(instance) && clusters.get(instance.metadata.uid ?? '')?.state !== 'running')
      return 'a Ready member does not run'
  }
  if (clusters.size !== instances.length) return 'a cluster is left without a member'
  if (instances.some((instance) => isReady(instance) && isDrifted(pool, instance)) && !mayStayDrifted(world, pool))
    return 'a Ready member is outdated'
  return undefined
}

const isDrifted = (pool: ClusterPool, { status }: ClusterInstance): boolean => status?.specHash !== hashOf(pool)

const isPaused = (pool: ClusterPool): boolean =>
  pool.spec.upgradePolicy?.maxRecycling === 0 || pool.status?.pause !== undefined

/**
 * Drift may remain in three cases: the upgrade is paused; the policy never allows a step and the pool reports that; or leased members take
 * the room for a replacement while the floor protects the rest, in which case the upgrade continues when a lease ends.
 */
function mayStayDrifted({ instances }: World, pool: ClusterPool): boolean {
  const { scaling, size, upgradePolicy } = pool.spec
  const warm = scaling?.minReady ?? size
  const ceiling = ceilingOf(pool)
  const floor = upgradePolicy?.minReadyDuringUpgrade ?? warm
  const surge = Math.min(upgradePolicy?.maxSurge ?? 1, Math.max(0, ceiling - warm))
  const has = (type: string, reason: string): boolean =>
    pool.status?.conditions?.some((condition) => condition.type === type && condition.reason === reason) ?? false
  const never = warm > 0 && floor >= warm + surge
  const ready = instances.filter(isReady).length
  const full = instances.length >= ceiling && ready < instances.length && ready <= Math.max(1, floor)
  const waitsForRoom = has('Upgrading', 'Upgrading') || (has('Upgrading', 'UpgradeHeld') && has('Notice', 'AtCeiling'))
  return isPaused(pool) || (never && has('Stalled', 'FloorNeverSatisfied')) || (full && waitsForRoom)
}

function isHeldNow({ leases }: World, { metadata, status }: ClusterInstance): boolean {
  const lease = leases.find((other) => other.metadata.uid === status?.leaseRef?.uid)
  const bound = lease?.status?.phase === 'Bound' && lease.metadata.deletionTimestamp === undefined
  return status?.phase === 'Leased' && bound && lease.status?.binding?.instance.uid === metadata.uid
}

function leasesWrong(world: World, pool: ClusterPool): string | undefined {
  for (const lease of world.leases) {
    const wrong = leaseWrong(world, pool, lease)
    if (wrong !== undefined) return wrong
  }
  return world.tokens.length === world.leases.filter(({ status }) => status?.phase === 'Bound').length
    ? undefined
    : 'I8: a connect token is left without a bound lease'
}

function leaseWrong(world: World, pool: ClusterPool, { metadata, status }: ClusterLease): string | undefined {
  const phase = status?.phase ?? 'Pending'
  if (phase === 'Bound') {
    const has = world.instances.some((instance) => instance.status?.binding?.bindingId === status?.binding?.bindingId)
    if (!has) return 'a bound lease has no member'
    return world.tokens.includes(metadata.uid ?? '') ? undefined : 'a bound lease has no connect token'
  }
  if (phase !== 'Pending') return `a lease is ${phase} and stays`
  const explained = status?.conditions?.some(({ type, message }) => type === 'Satisfiable' && message !== '')
  if (explained !== true) return 'I7: a waiting lease is not told why'
  return world.instances.length < ceilingOf(pool) ? 'I7: a lease waits although there is room' : undefined
}

const ceilingOf = ({ spec }: ClusterPool): number => spec.scaling?.maxClusters ?? spec.size + 10

function countWrong(world: World, pool: ClusterPool): string | undefined {
  const { instances } = world
  const { scaling, size } = pool.spec
  const ready = instances.filter(isReady)
  const leased = instances.length - ready.length
  const wanted = Math.max(0, Math.min(scaling?.minReady ?? size, ceilingOf(pool) - leased))
  const offered = ready.filter((instance) => !isWithdrawn(pool.status, instance)).length
  if (offered < wanted) return `${offered} of ${wanted} members are Ready`
  if (offered < ready.length || ready.some((instance) => isDrifted(pool, instance))) return surplusWrong(world, pool)
  return ready.length > wanted ? `${ready.length} members are Ready, ${wanted} are wanted` : undefined
}

/** An unfinished upgrade may keep its surge or one member that tries it, and the floor. Only `maxRecycling: 0` keeps more. */
function surplusWrong(
  { instances }: World,
  { spec: { scaling, size, upgradePolicy } }: ClusterPool,
): string | undefined {
  const { maxSurge = 1, maxRecycling, minReadyDuringUpgrade: floor = 0 } = upgradePolicy ?? {}
  const most = Math.max(floor, (scaling?.minReady ?? size) + Math.max(1, maxSurge))
  const ready = instances.filter(isReady).length
  return ready > most && maxRecycling !== 0
    ? `Size: ${ready} members stay Ready, at most ${most} are wanted`
    : undefined
}

function statusWrong({ instances }: World, { spec, status, metadata }: ClusterPool): string | undefined {
  if (status === undefined) return 'the pool has no status'
  const ready = instances.filter(isReady).length
  if (status.ready !== ready || status.leased !== instances.length - ready) return 'the status counts other members'
  if (metadata.generation !== status.observedGeneration) return 'the status is of an older spec'
  // The members of a paused revision say nothing about the failures of the one that waits.
  if (status.fallback === undefined && isForgotten(instances, status))
    return 'failures are counted although a member became Ready since'
  const phase = instances.length === 0 && (spec.scaling?.minReady ?? spec.size) === 0 ? 'Idle' : 'Healthy'
  if (status.phase !== phase) return `the phase is ${status.phase}, not ${phase}`
  return undefined
}

/** A member that became Ready after the last failure resets the count. */
function isForgotten(instances: readonly ClusterInstance[], { failures, consecutiveFailures }: PoolStatus): boolean {
  const last = momentOf(failures?.at(-1)?.at) ?? 0
  const better = instances.some((instance) => isReady(instance) && (momentOf(instance.status?.readySince) ?? 0) > last)
  return (consecutiveFailures ?? 0) > 0 && better
}

/** Reconciles everything again, now and later, and checks that nothing is written (I12). */
export async function atRest(world: World): Promise<string[]> {
  const now = (await passesOf(world)).filter(({ actions, writes }) => actions.length + writes.length > 0)
  const later = (await passesOf({ ...world, now: world.now + TICK_MS })).filter(({ writes }) => writes.length > 0)
  return [...now, ...later].map((pass) => `I12: nothing has changed, and yet: ${describe(pass)}`)
}

/** Returns the settled state of the world, together with its desired state. */
export function ending(world: World): { desired: string; end: string } {
  const { leases, instances } = world
  const pool = asServed(world)
  const spec =
    pool === undefined
      ? 'no pool'
      : `${pool.spec.cluster.version}/${pool.spec.size}/${pool.spec.upgradePolicy?.maxRecycling}/${pool.metadata.deletionTimestamp === undefined}`
  const held = leases.map(({ status }) => status?.phase).sort()
  const ready = instances.filter(isReady)
  const stale = pool === undefined ? 0 : ready.filter((instance) => isDrifted(pool, instance)).length
  // While drift is paused or held, the progress of the upgrade depends on history, so it is not compared.
  const end = stale > 0 ? 'held' : `${pool?.status?.phase}: ${ready.length} Ready`
  const paused = pool !== undefined && mayStayDrifted(world, pool)
  return { desired: `${spec} ${held}${paused ? ` held ${stale > 0} ${ready.length}` : ''}`, end }
}
