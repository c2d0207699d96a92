/**
 * The invariants of every state (I1 to I9) and of every pool plan. They are written from `design/architecture.md`, on the raw objects,
 * and share no code with the planners under test.
 */

import type { ClusterInstance } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../../src/api/v1alpha1/cluster-pool.ts'
import type { PoolAction } from '../../../src/core/pool/action.ts'
import { keepsWorkingMembers, templateViolations } from './broken-templates.ts'
import { momentOf } from './encode-status.ts'
import { isWithdrawn } from './revisions.ts'
import { isShelved, snapshotViolations } from './snapshots.ts'
import { blame, hashOf, named, TICK_MS, type World } from './world.ts'

type Recycle = Extract<PoolAction, { kind: 'RecycleInstance' }>

export const isReady = ({ metadata, status }: ClusterInstance): boolean =>
  status?.phase === 'Ready' && metadata.deletionTimestamp === undefined && !status.leaseRef && !status.binding

/** Checks I1 and I9, which can be decided from a single state. */
export function stateViolations(world: World): string[] {
  return [...oneToOne(world), ...nothingOrphaned(world), ...snapshotViolations(world), ...templateViolations(world)]
}

function oneToOne({ leases, instances, config }: World): string[] {
  const wrong: string[] = []
  const holders = new Set<string>()
  for (const { metadata, status } of leases) {
    if (status?.phase !== 'Bound') continue
    const uid = status.binding?.instance.uid ?? ''
    if (uid !== '' && holders.has(uid)) wrong.push(`I1: two leases are bound to one member`)
    holders.add(uid)
    const instance = instances.find((candidate) => candidate.metadata.uid === uid)
    // Manual changes take a moment to be repaired. `match` checks that they are.
    const mutual =
      (config.budget.hands ?? config.budget.downgrades) !== undefined ||
      instance === undefined ||
      instance.status?.binding?.bindingId === status.binding?.bindingId
    if (!mutual) wrong.push(`I1: ${metadata.name} is bound to a member that is not bound to it`)
  }
  return wrong
}

/** As long as any part of a cluster exists, an object with Kobe's finalizer must represent it. */
function nothingOrphaned({ clusters, instances }: World): string[] {
  const guarded = new Set(
    instances
      .filter(({ metadata }) => (metadata.finalizers ?? []).length > 0)
      .map(({ metadata }) => metadata.uid ?? ''),
  )
  return [...clusters.keys()]
    .filter((uid) => !guarded.has(uid))
    .map(() => 'I9: a cluster exists without a guarded object')
}

export function ensuredBehindFinalizer(world: World, name: string): World {
  const guarded = (named(world.instances, name)?.metadata.finalizers ?? []).length > 0
  const exists = named(world.instances, name) !== undefined
  return blame(world, guarded || !exists, `I9: ${name} was made without a finalizer`)
}

const ceilingOf = ({ scaling, size }: ClusterPool['spec']): number => scaling?.maxClusters ?? size + 10
const warmOf = ({ scaling, size }: ClusterPool['spec']): number => scaling?.minReady ?? size
const floorOf = (spec: ClusterPool['spec']): number => spec.upgradePolicy?.minReadyDuringUpgrade ?? warmOf(spec)

/** Checks a write of the pool controller to one member. `before` and `after` are the worlds around the write. */
export function judgePoolWrite(
  { before, after, member }: { readonly before: World; readonly after: World; readonly member: string },
  pool: ClusterPool,
  actions: readonly PoolAction[],
): World {
  if (named(before.instances, member) === undefined)
    return numberOnRecord(createKeepsCeiling(after, pool), Number(member.split('-').at(-1)))
  const recycle = actions.filter((action) => action.kind === 'RecycleInstance').find(({ name }) => name === member)
  if (recycle === undefined || named(after.instances, member)?.status?.phase !== 'Recycling') return after
  const judged = recycle.cause === 'DriftedReady' ? keepsWorkingMembers(after, before, member, pool) : after
  return failureOnRecord(driftKeepsFloor(judged, before, recycle, pool), before, recycle, pool)
}

function createKeepsCeiling(world: World, { spec }: ClusterPool): World {
  const members = world.instances.filter((instance) => !isShelved(instance)).length
  return blame(world, members <= ceilingOf(spec), `I4: a create took the members to ${members} of ${ceilingOf(spec)}`)
}

/** A member's number must be recorded by the time it is created. Otherwise a crash would let the number be reused. */
const numberOnRecord = (world: World, index: number): World =>
  blame(
    world,
    world.pool === undefined || (world.pool.status?.highestIndex ?? 0) >= index,
    `R6: member ${index} was made before its number was recorded`,
  )

/** A failed member may be removed only after its failure is recorded. Otherwise a crash would lose the failure. */
function failureOnRecord(world: World, before: World, { name, uid }: Recycle, { metadata }: ClusterPool): World {
  const member = named(before.instances, name)
  const clean = member?.status?.specHash === undefined || member.status.specHash === world.pool?.status?.currentSpecHash
  const failed = member?.status?.phase === 'Failed' && clean && metadata.deletionTimestamp === undefined
  const { failures = [], snapshot } = world.pool?.status ?? {}
  const recorded = [...failures.map((failure) => failure.uid), ...(snapshot?.failed ?? [])].includes(uid)
  return blame(world, !failed || recorded, `Failures: ${name} went before its failure was recorded`)
}

/** `before` and `world`: just before and after the write landed. */
function driftKeepsFloor(world: World, before: World, action: Recycle, { spec }: ClusterPool): World {
  const target = named(before.instances, action.name)
  if (action.reason !== 'spec_drift' || target === undefined || !isReady(target)) return world
  if (isWithdrawn(before.pool?.status, target)) return world
  const ready = world.instances.filter((one) => isReady(one) && !isWithdrawn(world.pool?.status, one)).length
  const floor = floorOf(spec)
  let next = blame(world, ready >= floor, `I5: a drift recycle took Ready to ${ready}, the floor is ${floor}`)
  const { maxSurge = 1, maxRecycling = 1 } = spec.upgradePolicy ?? {}
  const dark = ready === 0 && maxSurge > 0 && warmOf(spec) > 0 && replacementCanBeHad(before, spec)
  next = blame(next, !dark, 'I5: a drift recycle took Ready to 0 while a replacement could be had')
  const going = world.instances.filter((member) => isGoingForDrift(member, world.now)).length
  return blame(next, going <= maxRecycling, `R4: ${going} members go for drift at once, at most ${maxRecycling} may`)
}

function isGoingForDrift({ status }: ClusterInstance, now: number): boolean {
  const cause = status?.conditions?.find(({ type }) => type === 'Ready')?.reason ?? ''
  const since = momentOf(status?.stateSince ?? '') ?? 0
  return status?.phase === 'Recycling' && cause.startsWith('Drifted') && now - since < 2 * TICK_MS
}

/** Reports whether a replacement is already being created, or there is room for one. */
function replacementCanBeHad({ instances, pool }: World, spec: ClusterPool['spec']): boolean {
  if (pool?.spec.cluster.version !== spec.cluster.version) return false
  const clean = hashOf(pool)
  const creating = instances.filter(
    ({ metadata, status }) => status?.phase === 'Creating' && metadata.deletionTimestamp === undefined,
  )
  const coming = creating.filter(({ status }) => status?.specHash === clean)
  const full = creating.some(
    ({ status }) => status?.conditions?.some(({ reason }) => reason === 'Unschedulable') ?? false,
  )
  return !full && (coming.length > 0 || instances.length < ceilingOf(spec))
}
