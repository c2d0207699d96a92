/** User actions and faults, each as often as the world's budget allows. */

import { formatTimestamp } from '../../../src/api/timestamp.ts'
import type { ClusterLease } from '../../../src/api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../../src/api/v1alpha1/cluster-pool.ts'
import { CLUSTER_INSTANCES, CLUSTER_LEASES } from '../../../src/api/v1alpha1/resources.ts'
import { bindingOf } from '../../../src/core/lease/candidates.ts'
import { leaseStatusOf, NEW_LEASE_STATUS } from '../../../src/core/lease/lease-status.ts'
import type { Step } from '../engine/model.ts'
import { changesByHand } from '../pools/by-hand.ts'
import { pruned } from '../pools/pruning.ts'
import { patch, remove } from './api-server.ts'
import { runAsk, runWrite, type WriteVerb } from './calls.ts'
import type { Budget } from './config.ts'
import { isBound } from './invariants.ts'
import type { Begin } from './operator-pass.ts'
import { RESTARTED, say } from './steps.ts'
import { keyOf, leasesOf, membersOf, spend, type World, withOperator } from './world.ts'

export async function disturbances(world: World): Promise<Step<World>[]> {
  return [
    ...(await asks(world)),
    ...(await writes(world, 'release', 'releases')),
    ...(await writes(world, 'extend', 'extensions')),
    ...(await writes(world, 'heartbeat', 'heartbeats')),
    ...(await uses(world)),
    ...lags(world),
    ...deletes(world),
    ...hands(world),
    ...downgrades(world),
    ...restarts(world),
  ]
}

const disturbance = (label: string, next: World): Step<World> => ({ label, fair: false, next })

/** Records an intent for the first member on the newest lease. */
function withIntent(world: World): World[] {
  const lease = leasesOf(world).find(({ metadata }) => metadata.resourceVersion === String(world.serial))
  const [member] = membersOf(world)
  const pool = world.objects.get(keyOf('clusterpools', 'ci-small')) as ClusterPool
  const binding = lease && member && bindingOf(lease, pool, member, `intent-${world.serial}`)
  if (lease === undefined || binding === undefined) return []
  const target = { type: CLUSTER_LEASES, name: lease.metadata.name }
  return [patch(world, target, { type: 'merge', body: { status: { binding } } }, { subresource: 'status' }).world]
}

async function asks(world: World): Promise<Step<World>[]> {
  const { sent, config, budget } = world
  const ask = config.asks[sent]
  if (ask === undefined) return []
  const start = { ...world, sent: sent + 1 }
  const about = String(sent)
  const run = (begin: Partial<Begin> = {}) => runAsk(start, sent, { about, ...begin })
  const label = `${ask.by} asks${ask.key === undefined ? '' : ` with key ${ask.key}`}${ask.direct ? ' by kubectl' : ''}`
  const whole = await run()
  if (ask.hasIntent) return withIntent(whole.world).map((next) => disturbance(`${label}, with an intent`, next))
  const found = [disturbance(`${label}: ${whole.writes.map(say).join(', ')}`, whole.world)]
  if (config.faulty?.includes('replica') === false) return found
  for (const [write, request] of whole.writes.entries()) {
    if (budget.pauses > 0) {
      const { world: half, suspended } = await run({ fault: { kind: 'before', write } })
      const calls = suspended === undefined ? half.calls : [...half.calls, suspended]
      found.push(disturbance(`${label}: stands still before ${say(request)}`, spend({ ...half, calls }, 'pauses')))
    }
    if (budget.crashes > 0) {
      const { world: half } = await run({ fault: { kind: 'after', write } })
      found.push(disturbance(`${label}: the replica dies after ${say(request)}`, spend(half, 'crashes')))
    }
    if (budget.lostAnswers > 0) {
      const { world: half } = await run({ fault: { kind: 'lose', write } })
      found.push(disturbance(`${label}: the answer is lost of ${say(request)}`, spend(half, 'lostAnswers')))
    }
  }
  return found
}

async function writes(world: World, verb: WriteVerb, what: keyof Budget): Promise<Step<World>[]> {
  if (world.budget[what] === 0) return []
  const found: Step<World>[] = []
  for (const lease of leasesOf(world)) {
    const next = await runWrite(world, lease, verb)
    if (next !== world) found.push(disturbance(`${verb} of ${lease.metadata.name}`, spend(next, what)))
  }
  return found
}

/** A request through the proxy, which rejects requests for a lease that has ended. */
async function uses(world: World): Promise<Step<World>[]> {
  if (world.budget.uses === 0) return []
  const found: Step<World>[] = []
  for (const lease of leasesOf(world).filter(isBound)) {
    const next = await runWrite(world, lease, 'use')
    const lastUse = new Map(world.lastUse).set(lease.metadata.uid ?? '', formatTimestamp(world.now))
    found.push(disturbance(`use of ${lease.metadata.name}`, spend({ ...next, lastUse }, 'uses')))
  }
  return found
}

function lags(world: World): Step<World>[] {
  if (world.budget.lags === 0) return []
  return world.operators.flatMap((operator, at) => {
    if (operator.lag !== undefined) return []
    return (world.config.lagging ?? (['clusterleases', 'clusterinstances'] as const)).map((kind) => {
      const next = withOperator(world, at, { ...operator, lag: { kind, seen: world.objects } })
      return disturbance(`the watch of ${kind} lags at operator ${at}`, spend(next, 'lags'))
    })
  })
}

function deletes(world: World): Step<World>[] {
  if (world.budget.deletes === 0) return []
  const kinds = world.config.deletes ?? ['lease', 'member']
  const leases = kinds.includes('lease') ? leasesOf(world) : []
  const members = kinds.includes('member') ? membersOf(world) : []
  return [
    ...leases.map((object) => ({ object, type: CLUSTER_LEASES })),
    ...members.map((object) => ({ object, type: CLUSTER_INSTANCES })),
  ]
    .filter(({ object }) => object.metadata.deletionTimestamp === undefined)
    .map(({ object: { metadata }, type }) => {
      const next = remove(world, type, metadata.name ?? '', {}).world
      return disturbance(`${metadata.name} is deleted by hand`, spend(next, 'deletes'))
    })
}

function hands(world: World): Step<World>[] {
  if (world.budget.hands === 0) return []
  if (world.config.resetsLeases)
    return leasesOf(world)
      .filter(isBound)
      .flatMap((lease) => resets(world, lease))
  return membersOf(world).flatMap((instance) => {
    const { name, uid } = instance.metadata
    return [...changesByHand(instance, leasesOf(world), world.now)].map(([what, status]) => {
      const serial = world.serial + 1
      const changed = { ...instance, status, metadata: { ...instance.metadata, resourceVersion: String(serial) } }
      const objects = new Map(world.objects).set(keyOf('clusterinstances', name), changed)
      const recycles = status.phase === 'Recycling' && world.used.includes(uid)
      const recycledByHand = recycles ? [...world.recycledByHand, uid] : world.recycledByHand
      return disturbance(
        `${name} is made to look ${what} by hand`,
        spend({ ...world, serial, objects, recycledByHand }, 'hands'),
      )
    })
  })
}

function resets(world: World, lease: ClusterLease): Step<World>[] {
  const { metadata } = lease
  const { binding: _binding, clusterName: _name, ...unpaired } = leaseStatusOf(lease)
  const statuses = { Pending: { ...unpaired, phase: 'Pending' }, new: NEW_LEASE_STATUS }
  return Object.entries(statuses).map(([what, status]) => {
    const serial = world.serial + 1
    const changed = { ...lease, status, metadata: { ...metadata, resourceVersion: String(serial) } }
    const objects = new Map(world.objects).set(keyOf('clusterleases', metadata.name), changed)
    return disturbance(
      `${metadata.name} is made to look ${what} by hand`,
      spend({ ...world, serial, objects }, 'hands'),
    )
  })
}

/** A restart loses nothing unless a reconcile is paused or a watch lags, so other restarts are skipped. */
function restarts(world: World): Step<World>[] {
  if (world.budget.crashes === 0) return []
  return world.operators.flatMap((operator, at) => {
    if (operator.lag === undefined && operator.pass === undefined) return []
    return [disturbance(`operator ${at} restarts`, spend(withOperator(world, at, RESTARTED), 'crashes'))]
  })
}

function downgrades(world: World): Step<World>[] {
  if (world.budget.downgrades === 0) return []
  return (world.config.pruned ?? []).map((field) => {
    const pruning = { field, reported: false }
    const objects = new Map(
      [...world.objects].map(([key, object]) => [key, pruned(pruning, key.slice(0, key.indexOf('/')), object)]),
    )
    return disturbance(`an older CRD drops ${field}`, spend({ ...world, pruning, objects }, 'downgrades'))
  })
}
