/**
 * A world on a virtual clock that runs the three planners as their controllers would: observe, plan and execute, one reconcile at a time,
 * in any order the caller chooses. It is deterministic, with no real clock and no randomness. Invariants are checked after every write, and
 * violations are collected in `violations` for the caller to handle.
 */
import type { ClusterInstance } from '../../src/api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../src/api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../src/api/v1alpha1/cluster-pool.ts'
import type { Evidence } from '../../src/core/instance/observed.ts'
import type { LastProbe } from '../../src/core/lease/queue-view.ts'
import type { Note } from '../../src/core/plan.ts'
import type { PoolCapabilities } from '../../src/core/pool/observed.ts'
import { type ClusterBehaviour, type Clusters, createClusters } from './clusters.ts'
import { createInvariants, type Invariants } from './invariants.ts'
import { createStore, type Store } from './store.ts'

export interface WorldOptions {
  readonly start: number
  readonly behaviour: ClusterBehaviour
  readonly capabilities: PoolCapabilities
  /** Returns 16 hex digits for the template of a pool. */
  readonly hash: (pool: ClusterPool) => string
}

/** Thrown by the write at which the operator is set to crash. */
export class Crash extends Error {
  override readonly name = 'Crash'
}

/** What the caches of the operator show: a copy of the objects as they were at some moment. */
export interface View {
  readonly pools: ReadonlyMap<string, ClusterPool>
  readonly instances: ReadonlyMap<string, ClusterInstance>
  readonly leases: ReadonlyMap<string, ClusterLease>
}

/** The state that all reconciles share. */
export interface World {
  /** The stale view while the caches lag. If unset, the caches are up to date. */
  lagging?: View
  /** The operator's own creates and recycles, by name and phase, which the caches must show before members are counted again. */
  readonly expected: Map<string, 'created' | 'Recycling'>
  now: number
  behaviour: ClusterBehaviour
  readonly options: WorldOptions
  readonly pools: Store<ClusterPool>
  readonly instances: Store<ClusterInstance>
  readonly leases: Store<ClusterLease>
  readonly clusters: Clusters
  readonly tokens: Set<string>
  /** What the operator remembers in memory; a crash empties it. */
  readonly evidence: Map<string, Evidence>
  readonly probes: Map<string, LastProbe>
  readonly lastServed: Map<string, number>
  readonly invariants: Invariants
  /** The number of writes so far. `writesTo` breaks it down by kind. */
  writes: number
  readonly writesTo: { pools: number; instances: number; leases: number }
  /** Actions carried out so far, those that write nothing included. */
  acts: number
  /** The write at which the operator crashes. If unset, it never does. */
  crashAt?: number
  readonly notes: Note[]
  readonly serial: () => number
}

export function createWorld(options: WorldOptions): World {
  let serials = 0
  const invariants = createInvariants()
  const serial = (): number => {
    serials += 1
    return serials
  }
  const hooks = (kind: keyof World['writesTo']) => ({
    now: () => world.now,
    serial,
    beforeWrite: () => countWrite(world, kind),
    onChange: () => invariants.check(world),
  })
  const world: World = {
    now: options.start,
    behaviour: options.behaviour,
    options,
    pools: createStore<ClusterPool>(hooks('pools')),
    instances: createStore<ClusterInstance>({
      ...hooks('instances'),
      onChange: (before, after) => {
        invariants.instanceChanged(world, before, after)
        invariants.check(world)
      },
    }),
    leases: createStore<ClusterLease>(hooks('leases')),
    clusters: createClusters(() => world.behaviour),
    tokens: new Set(),
    evidence: new Map(),
    probes: new Map(),
    lastServed: new Map(),
    expected: new Map(),
    invariants,
    writes: 0,
    writesTo: { pools: 0, instances: 0, leases: 0 },
    acts: 0,
    notes: [],
    serial,
  }
  return world
}

const byName = <T extends { metadata: { name?: string } }>(objects: readonly T[]): Map<string, T> =>
  new Map(objects.map((object) => [object.metadata.name ?? '', object]))

const live = ({ pools, instances, leases }: World): View => ({
  pools: byName(pools.list()),
  instances: byName(instances.list()),
  leases: byName(leases.list()),
})

/** What the operator sees in its caches. */
export const cached = (world: World): View => world.lagging ?? live(world)

/** Freezes the caches until `catchUp`. */
export function lag(world: World): void {
  world.lagging = live(world)
}

export function catchUp(world: World): void {
  delete world.lagging
}

function countWrite(world: World, kind: keyof World['writesTo']): void {
  if (world.crashAt !== undefined && world.writes >= world.crashAt)
    throw new Crash('the operator died before this write')
  world.writes += 1
  world.writesTo[kind] += 1
}

/** Restarts the operator. Its memory is lost, but objects and clusters remain. */
export function restart(world: World): void {
  world.evidence.clear()
  world.probes.clear()
  world.lastServed.clear()
  world.expected.clear()
  delete world.crashAt
  // A new operator lists everything before it acts.
  catchUp(world)
}
