/** User actions and faults, each as often as the world's budget allows. */

import { formatTimestamp } from '../../../src/api/timestamp.ts'
import type { ClusterLease } from '../../../src/api/v1alpha1/cluster-lease.ts'
import type { PoolSpec } from '../../../src/api/v1alpha1/cluster-pool.ts'
import { leaseStatusOf, releasedStatus } from '../../../src/core/lease/lease-status.ts'
import { sameStatus } from '../../../src/core/status-equality.ts'
import { aLease, type LeaseOptions } from '../../support/fixtures/builders.ts'
import type { Step } from '../engine/model.ts'
import { changesByHand } from './by-hand.ts'
import { cleanupDisturbances } from './cleanup.ts'
import { commands } from './commands.ts'
import type { Edit } from './config.ts'
import { isReady } from './invariants.ts'
import { pruned } from './pruning.ts'
import { copyFaults } from './snapshots.ts'
import {
  contentOf,
  gateNamed,
  inDeletion,
  memberChanged,
  remember,
  setCluster,
  sharedConfig,
  viewed,
  type World,
} from './world.ts'
import { deleteInstance, deleteLease, updateInstance, updateLease, updatePool } from './writes.ts'

const spent = (world: World, what: keyof World['budget']): World => ({
  ...world,
  budget: { ...world.budget, [what]: world.budget[what] - 1 },
})

const disturbance = (label: string, next: World): Step<World> => ({ label, fair: false, next })

export function* disturbances(world: World): Generator<Step<World>> {
  const { budget } = world
  if (budget.claims > 0) yield disturbance('a lease is asked for', spent(claim(world), 'claims'))
  if (budget.releases > 0) yield* releases(world)
  if (budget.edits > 0) yield* edits(world)
  if (budget.commands > 0)
    for (const [name, next] of commands(world)) yield disturbance(`kobe pool ${name}`, spent(next, 'commands'))
  if (budget.failures > 0) yield* failures(world)
  if (budget.sickness > 0) yield* sickness(world)
  if (budget.lags > 0 && world.memory.lag === undefined) yield* lags(world)
  if (budget.deletes > 0) yield* deletes(world)
  if (budget.hands > 0) yield* hands(world)
  if (budget.downgrades > 0) yield* downgrades(world)
  if (world.config.verified) yield* cleanupDisturbances(world)
}

function claim(world: World): World {
  const number = world.config.budget.claims ?? 0
  const picky = number === 1 || world.budget.claims < number
  return addLease(world, {
    name: `lease-${world.serial + 2}`,
    spec: {
      ttl: world.config.leasesExpire === true ? '10m' : '8760h',
      cleanupMode: world.config.verified && world.budget.claims === number ? 'VerifiedDestroy' : 'Standard',
      allowStale: !(world.config.freshOnly === true && picky),
    },
  })
}

export function addLease(world: World, options: LeaseOptions): World {
  const serial = world.serial + 2
  const { status: _none, ...lease } = aLease({ createdAt: world.now, ...options })
  const metadata = { ...lease.metadata, uid: `l${serial - 1}`, resourceVersion: String(serial) }
  const made: ClusterLease = { ...lease, metadata: { ...metadata, creationTimestamp: formatTimestamp(world.now) } }
  return { ...world, serial, leases: [...world.leases, made] }
}

function* releases(world: World): Generator<Step<World>> {
  for (const { metadata, status } of world.leases) {
    const phase = status?.phase ?? 'Pending'
    if (phase !== 'Pending' && phase !== 'Bound') continue
    yield disturbance(`${metadata.name} is released`, spent(release(world, metadata.name), 'releases'))
  }
}

export function release(world: World, name: string): World {
  return updateLease(world, { name, fence: {} }, (lease) => ({
    ...lease,
    status: { ...leaseStatusOf(lease), ...releasedStatus(lease, world.now) },
  })).world
}

export function editPool(world: World, spec: PoolSpec): World {
  const before = world.pool?.spec
  // Only an edit of the pool's own template or gates may bring back what was undone.
  const endsPin = !sameStatus([spec.cluster, spec.readinessGates], [before?.cluster, before?.readinessGates])
  const promised = endsPin ? world.promised && { only: world.promised.only } : world.promised
  return updatePool({ ...world, promised }, {}, (pool) => ({
    ...pool,
    spec,
    metadata: { ...pool.metadata, generation: (pool.metadata.generation ?? 0) + 1 },
  })).world
}

export const toVersion =
  (version: string) =>
  (spec: PoolSpec): PoolSpec => ({
    ...spec,
    cluster: { ...spec.cluster, version },
    addons: spec.addons.map((addon) => ({ ...addon, manifest: version })),
  })

function editShared(world: World): World {
  const promised = world.promised?.endsWithShared ? { only: world.promised.only } : world.promised
  return { ...world, promised, shared: sharedConfig(`${contentOf(world.shared)}+`) }
}

export const EDITS: Readonly<Record<Edit, (spec: PoolSpec) => PoolSpec>> = {
  v1: toVersion('v1'),
  v2: toVersion('v2'),
  bad: toVersion('bad'),
  hang: toVersion('hang'),
  full: toVersion('full'),
  stuck: toVersion('stuck'),
  pause: (spec) => ({ ...spec, upgradePolicy: { ...(spec.upgradePolicy ?? { maxSurge: 1 }), maxRecycling: 0 } }),
  resume: (spec) => ({ ...spec, upgradePolicy: { ...(spec.upgradePolicy ?? { maxSurge: 1 }), maxRecycling: 1 } }),
  grow: (spec) => ({ ...spec, size: spec.size + 1 }),
  shrink: (spec) => ({ ...spec, size: Math.max(0, spec.size - 1) }),
  gate: (spec) => ({ ...spec, ...gateNamed('web') }),
  badGate: (spec) => ({ ...spec, ...gateNamed('never') }),
  noGate: (spec) => ({ ...spec, readinessGates: [] }),
}

function* edits(world: World): Generator<Step<World>> {
  if (world.shared) yield disturbance('the shared BootstrapConfig changes', spent(editShared(world), 'edits'))
  for (const edit of world.config.edits ?? []) {
    const before = world.pool?.spec
    if (before === undefined || world.pool?.metadata.deletionTimestamp !== undefined) return
    const spec = EDITS[edit](before)
    if (JSON.stringify(spec) === JSON.stringify(before)) continue
    yield disturbance(`the spec changes: ${edit}`, spent(editPool(world, spec), 'edits'))
  }
}

function* failures(world: World): Generator<Step<World>> {
  if (world.config.spec.snapshot === undefined) return yield* bootFailures(world)
  for (const { label, next } of copyFaults(world)) yield disturbance(label, spent(next, 'failures'))
}

function* bootFailures(world: World): Generator<Step<World>> {
  for (const [uid, cluster] of world.clusters) {
    if (cluster.state !== 'booting') continue
    const name = world.instances.find(({ metadata }) => metadata.uid === uid)?.metadata.name
    for (const state of ['failed', 'hanging', 'full'] as const) {
      const next = memberChanged(setCluster(world, uid, { ...cluster, state }), uid)
      yield disturbance(`${name} is ${state} on its way up`, spent(next, 'failures'))
    }
  }
}

function* sickness(world: World): Generator<Step<World>> {
  for (const instance of world.instances) {
    const uid = instance.metadata.uid ?? ''
    const cluster = world.clusters.get(uid)
    if (cluster?.state !== 'running' || !(isReady(instance) || instance.status?.phase === 'Leased')) continue
    const probes = new Map(world.memory.probes)
    probes.delete(uid)
    const sick = setCluster(remember(world, { probes }), uid, { ...cluster, state: 'sick' })
    yield disturbance(`${instance.metadata.name} answers no more`, spent(sick, 'sickness'))
  }
}

function* lags(world: World): Generator<Step<World>> {
  for (const kind of world.config.lagging ?? ['pool', 'instances', 'leases']) {
    const lag = { kind, seen: viewed(world), at: world.serial }
    yield disturbance(`the watch of ${kind} lags`, spent(remember(world, { lag }), 'lags'))
  }
}

function* hands(world: World): Generator<Step<World>> {
  for (const instance of world.instances) {
    const { name = '' } = instance.metadata
    for (const [what, status] of changesByHand(instance, world.leases, world.now)) {
      const { world: next } = updateInstance(world, 'other', { name, fence: {} }, (current) => ({ ...current, status }))
      yield disturbance(`${name} is made to look ${what} by hand`, spent(next, 'hands'))
    }
  }
}

function* deletes(world: World): Generator<Step<World>> {
  const kinds = world.config.deletes ?? ['instance', 'lease']
  if (kinds.includes('instance')) {
    for (const { metadata } of world.instances) {
      if (metadata.deletionTimestamp !== undefined) continue
      const { world: next } = deleteInstance(world, 'other', { name: metadata.name ?? '', fence: {} })
      yield disturbance(`${metadata.name} is deleted by hand`, spent(next, 'deletes'))
    }
  }
  if (kinds.includes('lease')) {
    for (const { metadata } of world.leases) {
      if (metadata.deletionTimestamp !== undefined) continue
      const { world: next } = deleteLease(world, { name: metadata.name ?? '', fence: {} })
      yield disturbance(`${metadata.name} is deleted by hand`, spent(next, 'deletes'))
    }
  }
  if (kinds.includes('pool') && world.pool !== undefined && world.pool.metadata.deletionTimestamp === undefined) {
    const { world: next } = updatePool(world, {}, (pool) => inDeletion(pool, world.now))
    yield disturbance('the pool is deleted', spent(next, 'deletes'))
  }
}

function* downgrades(world: World): Generator<Step<World>> {
  for (const field of world.config.pruned ?? []) {
    const pruning = { field, reported: false }
    const pool = world.pool && pruned(pruning, 'clusterpools', world.pool)
    const instances = world.instances.map((instance) => pruned(pruning, 'clusterinstances', instance))
    const leases = world.leases.map((lease) => pruned(pruning, 'clusterleases', lease))
    yield disturbance(
      `an older CRD drops ${field}`,
      spent({ ...world, pruning, pool, instances, leases }, 'downgrades'),
    )
  }
}
