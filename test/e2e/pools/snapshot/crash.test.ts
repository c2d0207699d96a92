/** Snapshots and forks of real embedded members under an operator that dies at every stage and every call to the backend. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { CONFIG_MAPS, SECRETS } from '../../../../src/api/builtin/core.ts'
import type { Backend, Snapshots } from '../../../../src/backends/backend.ts'
import { createEmbeddedBackend } from '../../../../src/backends/embedded/embedded-backend.ts'
import { destroyOrphans } from '../../../../src/backends/embedded/lifecycle/orphans.ts'
import { systemClock } from '../../../../src/kube/clock.ts'
import { silentLog } from '../../../../src/kube/log.ts'
import { connect, manifestOf } from '../../../support/fixtures/snapshots.ts'
import {
  CLUSTER_INSTANCES,
  CLUSTER_POOLS,
  createOperatorWorld,
  type OperatorWorld,
  startWorldHost,
} from '../../../support/harness/operator-world.ts'
import { say } from '../../../support/say.ts'

const specOf = (version: string) => ({
  addons: [
    {
      name: 'version',
      manifest: manifestOf([{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'version' }, data: { version } }]),
    },
  ],
})

async function setUp() {
  const stateDir = mkdtempSync(join(tmpdir(), 'kobe-snapshot-'))
  const host = await startWorldHost()
  const open = () => createEmbeddedBackend({ stateDir, clock: systemClock, log: silentLog })
  const world = await createOperatorWorld(host, { idle: true, patienceMs: 90_000 })
  onTestFinished(async () => {
    await world[Symbol.asyncDispose]()
    const backend = open()
    await backend.stopAll()
    await backend.close()
    await host.stop()
    rmSync(stateDir, { recursive: true })
  })
  const files = () => readdirSync(join(stateDir, 'members')).map((name) => name.replace(/_.*\./, '.'))
  return { world, open, files }
}

/** Calls `die` once after each new result of a call that copies, so that the operator never learns that result. */
function dying(backend: Backend, seen: Set<string>, die: () => void): Backend {
  const once =
    <A extends [{ uid: string }, ...unknown[]], R>(name: string, call: (...args: A) => Promise<R>) =>
    async (...args: A): Promise<R> => {
      const result = await call(...args)
      const stage = `${name} ${args[0].uid} ${JSON.stringify(result).slice(0, 14)}`
      if (!seen.has(stage)) die()
      seen.add(stage)
      return result
    }
  const { save, restore, remove } = backend.snapshots as Snapshots
  const snapshots = { save: once('save', save), restore: once('restore', restore), remove: once('remove', remove) }
  return { ...backend, snapshots, fork: once('fork', backend.fork!) }
}

/** An operator dies as soon as a member or a lease has a new status, or sooner in the backend. Returns the number of deaths. */
async function stumble(world: OperatorWorld, open: () => Backend, what: string, ask: () => unknown): Promise<number> {
  const done = world.until(what, ask).then(() => true)
  const seen = new Set<string>()
  for (let deaths = 0; ; deaths += 1) {
    const died = Promise.withResolvers<false>()
    const die = () => {
      const { client } = world.operator()
      // A golden member whose first status is lost becomes an ordinary one. `npm run explore -- pools` covers that.
      const created = client.writes.filter(({ verb, kind }) => verb === 'create' && kind === 'ClusterInstance')
      if (created.some(({ name }) => world.instance(name)?.status === undefined)) return
      client.die()
      died.resolve(false)
    }
    const { client, deps, crash } = await world.start(undefined, { openBackend: () => dying(open(), seen, die) })
    client.beforeWrite = () => {
      const objects = [...deps.caches.instances.list(), ...deps.caches.leases.list()]
      const stages = objects.map(({ metadata, status }) => `${metadata.name} ${status?.phase} ${status?.message}`)
      if (stages.some((stage) => !seen.has(stage))) die()
      for (const stage of stages) seen.add(stage)
    }
    const isDone = await Promise.race([done, died.promise])
    await crash()
    if (isDone) return deaths
  }
}

async function clusterOf({ client, namespace }: OperatorWorld, member: string | undefined) {
  const { data } = await client.get(SECRETS, { name: `${member}-kubeconfig`, namespace })
  return connect(atob(data?.['kubeconfig'] ?? ''))
}

const embedded = { type: 'embedded' } as const
const snapshot = { enabled: true }

test('a kill at each stage of a snapshot ends in restored members, and leaves nothing behind', async () => {
  const { world, open, files } = await setUp()
  await world.makePool('a', { size: 1, backend: embedded, snapshot, ...specOf('0') })
  for (const version of ['1', '2']) {
    const before = world.pool('a')?.status?.currentSpecHash
    await world.patchPool('a', specOf(version))
    const isSettled = () => {
      const [ready] = world.inPhase('a', 'Ready')
      const [golden] = world.inPhase('a', 'Snapshot')
      const isNew = ready !== undefined && ready.status?.specHash !== before
      return isNew && golden?.status?.provisioned === false && world.members('a').length === 2
    }
    const deaths = await stumble(world, open, `version ${version} is served`, isSettled)
    say(`version ${version}: ${deaths} deaths`)
    expect(deaths).toBeGreaterThan(3)
    const [ready, golden] = [world.inPhase('a', 'Ready')[0]!, world.inPhase('a', 'Snapshot')[0]!]
    expect(ready.status?.restore?.from.name).toBe(golden.metadata.name)
    expect(files().sort()).toEqual([`${golden.metadata.name}.snapshot`, ready.metadata.name].sort())
    using cluster = await clusterOf(world, ready.metadata.name)
    expect((await cluster.get(CONFIG_MAPS, { name: 'version', namespace: 'default' })).data).toEqual({ version })
  }
  expect(world.pool('a')?.status?.snapshot?.failures).toBe(0)
  await world.client.delete(CLUSTER_POOLS, { name: 'a', namespace: world.namespace })
  await stumble(world, open, 'the pool is gone', () => world.pool('a') === undefined)
  expect(files()).toEqual([])
})

test('a kill at each stage of a fork ends in a bound copy', async () => {
  const { world, open, files } = await setUp()
  await world.makePool('a', { backend: embedded, scaling: { minReady: 0, maxClusters: 2 } })
  await world.start(undefined, { openBackend: open })
  const source = await world.untilBound((await world.makeLease('a')).metadata.name)
  using original = await clusterOf(world, source.status?.clusterName)
  const mine = { name: 'mine', namespace: 'default' }
  await original.create(CONFIG_MAPS, { metadata: mine })
  const from = { name: source.metadata.name }
  const stranger = await world.makeLease('a', { from, requester: { type: 'ci', identity: 'other' } })
  await world.until('it has ended', () => world.lease(stranger.metadata.name)?.status?.endedAt)
  expect(world.lease(stranger.metadata.name)?.status?.message).toBe(
    `lease ${from.name} cannot be forked: the requester has no such lease`,
  )
  await world.operator().crash()
  const { name } = (await world.makeLease('a', { from })).metadata
  const deaths = await stumble(world, open, 'the fork is bound', () => world.lease(name)?.status?.phase === 'Bound')
  say(`${deaths} deaths`)
  expect(deaths).toBeGreaterThan(1)
  using copy = await clusterOf(world, world.lease(name)?.status?.clusterName)
  expect((await copy.get(CONFIG_MAPS, mine)).metadata.name).toBe('mine')
  expect(files()).toHaveLength(2)
})

test('a snapshot whose ClusterInstance was removed by force is swept at the next start', async () => {
  const { world, open, files } = await setUp()
  await world.makePool('a', { size: 0, backend: embedded, snapshot })
  await world.start(undefined, { openBackend: open })
  await world.until('it is shut down', () => world.inPhase('a', 'Snapshot')[0]?.status?.provisioned === false)
  await world.operator().crash()
  const { client, namespace } = world
  const backend = open()
  onTestFinished(() => backend.close())
  await destroyOrphans({ backend, client, namespace, log: silentLog })
  expect(files()).toEqual(['pool-a-1.snapshot'])
  const ref = { name: 'pool-a-1', namespace }
  await client.patch(CLUSTER_INSTANCES, ref, { type: 'merge', body: { metadata: { finalizers: null } } })
  await client.delete(CLUSTER_INSTANCES, ref)
  await destroyOrphans({ backend, client, namespace, log: silentLog })
  expect(files()).toEqual([])
})
