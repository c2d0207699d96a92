/** Revisions with the real controllers and an in-memory backend. `e2e/pools/revisions` has the commands themselves. */

import { afterAll, beforeAll, expect, it } from 'vitest'
import { EVENTS, SECRETS } from '../../../src/api/builtin/core.ts'
import { BOOTSTRAP_CONFIGS } from '../../../src/api/v1alpha1/resources.ts'
import { observeApplied } from '../../../src/controllers/pool/observe.ts'
import { poolAttention, recentAttention } from '../../../src/core/attention/pools.ts'
import { type PoolCommand, planCommand, withHistory } from '../../../src/core/pool/revisions/commands.ts'
import { currentRevision } from '../../../src/core/pool/revisions/history.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { patchStatus } from '../../../src/kube/write-status.ts'
import {
  CLUSTER_POOLS,
  createOperatorWorld,
  secretsOf,
  startWorldHost,
  type WorldHost,
} from '../../support/harness/operator-world.ts'
import { until } from '../../support/run.ts'

let host: WorldHost
beforeAll(async () => {
  host = await startWorldHost()
})
afterAll(() => host.stop())

async function startPool(spec: object = {}) {
  const world = await createOperatorWorld(host)
  const { namespace, client, clock } = world
  const status = () => world.pool('a')?.status
  const reaches = (number: number, outcome = 'Complete') =>
    world.until(
      `revision ${number} is ${outcome}`,
      () => status()?.revision === number && currentRevision(status())?.outcome === outcome,
    )
  const edit = (number: number) => world.patchPool('a', { cluster: { version: `v1.35.${number}` } })
  await world.makePool('a', { size: 1, ...spec })
  return Object.assign(world, {
    status,
    reaches,
    edit,
    async roll(number: number) {
      await edit(number)
      await reaches(number)
    },
    /** Repeats after a conflict, as the route does. */
    command: (command: PoolCommand) =>
      until('the command is stored', async () => {
        const { deps } = world.operator()
        const pool = await client.get(CLUSTER_POOLS, { namespace, name: 'a' })
        const decision = planCommand(observeApplied(deps, { satisfied: () => true }, pool), command, clock.now())
        if ('history' in decision)
          await patchStatus(client, deps.caches.pools, pool, withHistory(pool.status, decision.history))
        return decision
      }),
    async leasedVersion() {
      const lease = await world.untilBound((await world.makeLease('a')).metadata.name)
      return await world.until(
        'the member is seen',
        () => world.instance(lease.status?.clusterName ?? '')?.status?.createdWith?.cluster?.version,
      )
    },
  })
}

it('keeps ten revisions with an Event for each, and only as many templates as the pool allows', async () => {
  await using world = await startPool()
  await world.reaches(1)
  for (let number = 2; number <= 16; number += 1) await world.roll(number)
  expect(world.status()?.revisions?.map(({ number }) => number)).toEqual([7, 8, 9, 10, 11, 12, 13, 14, 15, 16])
  expect(currentRevision(world.status())?.version).toEqual({ from: 'v1.35.15', to: 'v1.35.16' })
  await world.until('ten templates are stored', () => secretsOf(world, 'a').length === 10)
  await world.operator().deps.recorder.flush()
  const { items } = await world.client.list(EVENTS, { namespace: world.namespace })
  const changes = items.filter(({ reason }) => reason === 'SpecChanged').map(({ message }) => message)
  expect(changes).toEqual(Array(15).fill(expect.stringMatching(/^Revision \d+ changes .*: spec.cluster.version$/)))

  await world.command({ verb: 'undo', to: 8 })
  await world.patchPool('a', { upgradePolicy: { keptTemplates: 0 } })
  await world.until('only the pinned template is left', () => secretsOf(world, 'a').length === 1)
  expect(await world.leasedVersion()).toBe('v1.35.8')
  expect(await world.command({ verb: 'undo', to: 7 })).toEqual({
    refusal: 'revision 7 cannot be built: its template is not stored',
  })
})

it('goes on with an upgrade whose template cannot be stored, and refuses only its undo', async () => {
  await using world = await startPool()
  await world.reaches(1)
  await world.operator().crash()
  const create: KubeClient['create'] = (type, object, options) =>
    object.metadata.name?.includes('-template-')
      ? Promise.reject(new KubeError('Forbidden', 'exceeded quota'))
      : world.client.create(type, object, options)
  await world.start(undefined, { account: Object.assign(Object.create(world.client), world.client, { create }) })
  await world.roll(2)
  await world.roll(3)
  expect(await world.command({ verb: 'undo' })).toHaveProperty('refusal')
  await world.command({ verb: 'undo', to: 1 })
  expect(await world.leasedVersion()).toBe('v1.35.0')
})

it('an edit of a pool without members is untried, and holds no GitOps tool', async () => {
  await using world = await startPool({ size: 0 })
  await world.reaches(1, 'Untried')
  await world.edit(2)
  await world.reaches(2, 'Untried')
  const reasons = ['Upgrading', 'Reconciling'].map(
    (type) => world.status()?.conditions?.find((one) => one.type === type)?.reason,
  )
  expect(reasons).toEqual(['UpgradeUntried', undefined])
  await world.leasedVersion()
  await world.reaches(2)
})

it('an undo mends a pool whose BootstrapConfig is missing, and its pin ends when that appears', async () => {
  await using world = await startPool()
  await world.reaches(1)
  await world.patchPool('a', { bootstraps: [{ name: 'late' }] })
  await world.command({ verb: 'undo' })
  expect([await world.leasedVersion(), await world.leasedVersion()]).toEqual(['v1.35.0', 'v1.35.0'])
  await world.client.create(BOOTSTRAP_CONFIGS, {
    metadata: { name: 'late', namespace: world.namespace },
    spec: { files: {} },
  })
  await world.until('the pin has ended', () => world.status()?.revision === 2 && world.status()?.pin === undefined)
})

it('a pin outlasts a restart of the pool and a new Kobe, and ends when it is cleared', async () => {
  await using world = await startPool()
  await world.reaches(1)
  await world.roll(2)
  await world.command({ verb: 'undo' })
  await world.command({ verb: 'restart' })
  await world.reaches(3)
  await world.operator().crash()
  Object.assign(world.backend, { fingerprint: () => 'of a new Kobe' })
  await world.start()
  await world.reaches(4)
  expect(world.status()?.revisions?.map(({ source }) => source)).toEqual(['Initial', 'Spec', 'Restart', 'Kobe'])
  expect(await world.leasedVersion()).toBe('v1.35.0')
  await world.command({ verb: 'undo', clear: true })
  await world.reaches(5)
  expect(await world.leasedVersion()).toBe('v1.35.2')
  await world.roll(6)
  expect(await world.command({ verb: 'undo' })).toMatchObject({
    message: 'is pinned to revision 5. This undoes revision 6 (spec.cluster.version)',
  })
})

it('a pause whose revision is lost serves the current one, and says so', async () => {
  await using world = await startPool()
  await world.reaches(1)
  const secret = await world.until('it is stored', () => secretsOf(world, 'a')[0])
  await world.command({ verb: 'pause' })
  await world.edit(2)
  expect([await world.leasedVersion(), await world.leasedVersion()]).toEqual(['v1.35.0', 'v1.35.0'])
  await world.client.delete(SECRETS, refOf(secret))
  await world.until('it says so', () => world.status()?.pause?.problem)
  expect(poolAttention(world.pool('a')!, () => [])).toMatchObject([
    { severity: 'warning', cause: expect.stringContaining('revision 1 cannot be built') },
  ])
  expect([await world.leasedVersion(), await world.leasedVersion()]).toContain('v1.35.2')
})

it('lists the timeouts of the queue for an hour', async () => {
  await using world = await startPool({ maxClusters: 1, queueTimeout: '1m' })
  await world.leasedVersion()
  await Promise.all([world.makeLease('a'), world.makeLease('a')])
  await world.until('both wait', () => world.status()?.queueDepth === 2)
  world.clock.skip(61_000)
  await world.until('both are counted', () => world.status()?.queueTimeouts?.count === 2)
  const entriesAfter = (ms: number) => recentAttention(world.pool('a')!, world.clock.now() + ms)
  expect([entriesAfter(0), entriesAfter(3_600_000)]).toMatchObject([[{ reason: 'QueueTimeout' }], []])
})
