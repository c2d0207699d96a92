/** Blocked nodes, long jobs and lasting damage, on simulated nodes. */
import { expect, test } from 'vitest'
import { DEPLOYMENTS } from '../../../src/api/builtin/apps.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { NODE_ANNOTATIONS, POD_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { pinnedTo, RESTART, startServicesWorld, WORKERS } from '../../support/harness/services-world.ts'

const MINUTE = 60_000
const LONG_JOB = {
  kind: 'Job',
  labels: { 'kobe.kunobi.ninja/drain': 'wait-completed' },
  script: { [POD_ANNOTATIONS.runFor]: '500h' },
  pod: pinnedTo('worker-1'),
} as const

type World = Awaited<ReturnType<typeof startServicesWorld>>

async function requestRestarts(world: World, nodes = WORKERS) {
  for (const name of nodes) await world.annotate(NODES, name, { [Annotation.restartRequired]: 'true' })
  await world.patchCluster({ policy: { restarts: { enabled: true } } })
}

const untilPolicy = (world: World, reason: string) =>
  world.until(`the policy says ${reason}`, async () => {
    const { policy } = (await world.cluster()).status ?? {}
    return policy?.reason === reason && policy
  })

test('no automatic attempt starts while the damage of the last one remains', async () => {
  await using world = await startServicesWorld()
  await world.run('shop', { replicas: 3, script: { [POD_ANNOTATIONS.readyDelay]: '1s' } })
  const repair = world.scriptNewPods({ [POD_ANNOTATIONS.crashAfter]: '200ms' })
  await requestRestarts(world)
  await world.ended(await world.timeOut('evicted pods fail'))
  await untilPolicy(world, 'RetryBackoff')
  world.clock.skip(11 * MINUTE)
  expect((await untilPolicy(world, 'DamageRemains')).message).toContain('Deployment default/shop has 2 of 3 pods Ready')
  expect([...world.touched]).toEqual(['worker-1'])
  repair()
  await world.patch(DEPLOYMENTS, 'shop', { spec: { replicas: 2 } })
  await world.until('the broken pod is gone', async () => world.podsOf('shop').length === 2)
  world.clock.skip(MINUTE)
  await untilPolicy(world, 'UpToDate')
  expect((await world.cluster()).status).not.toHaveProperty('damage')
})

test('a budget that its operator lifts once the drain has begun is no obstacle', async () => {
  await using world = await startServicesWorld()
  for (const name of ['osd-0', 'osd-1']) await world.run(name, { pod: pinnedTo('worker-1'), labels: { role: 'osd' } })
  await world.budget('osd', { selector: { matchLabels: { role: 'osd' } }, maxUnavailable: 1 })
  await world.patchCluster({ drain: { retryInterval: '1s' } })
  await requestRestarts(world, ['worker-1'])
  await world.until('one is down', async () => world.ready('osd-0') + world.ready('osd-1') === 1)
  await world.client.delete(DISRUPTION_BUDGETS, { name: 'osd', namespace: 'default' })
  await untilPolicy(world, 'UpToDate')
  expect(['osd-0', 'osd-1'].map(world.ready)).toEqual([1, 1])
})

test('a blocked node goes last, and a retry spares its other pods', async () => {
  await using world = await startServicesWorld()
  await world.run('stuck', { on: 'worker-1' })
  await world.budget('stuck', { minAvailable: 1 })
  await world.run('neighbour', { pod: pinnedTo('worker-1') })
  await world.patchCluster({ drain: { timeout: '3s' } })
  const restart = { restart: { id: 'patch' } }
  expect(await world.operate('first', restart)).toMatchObject({
    phase: 'Failed',
    counts: { done: 2 },
    message: expect.stringMatching(/worker-1.*budget default\/stuck/),
  })
  expect([...world.touched]).toEqual(['worker-2', 'worker-3', 'worker-1'])
  await world.until('the neighbour is back', async () => world.ready('neighbour') === 1)
  const before = world.created('neighbour')
  expect((await world.operate('second', restart)).phase).toBe('Failed')
  expect(world.created('neighbour')).toBe(before)
})

test('a node that waits for a job takes no new one', async () => {
  await using world = await startServicesWorld()
  await world.patchCluster({ drain: { waitCompleted: {} } })
  await world.run('first', LONG_JOB)
  await world.begin('roll', { ...RESTART, selector: { names: ['worker-1'] } })
  await world.until('it is cordoned', async () => world.touched.has('worker-1'))
  await world.run('second', { ...LONG_JOB, ready: 0 })
  await world.annotate(PODS, world.podsOf('first')[0]!.metadata.name, { [POD_ANNOTATIONS.runFor]: '1ms' })
  expect((await world.ended('roll')).status?.message).toBe(
    '1 node restarted. Not proven: no pod that Kobe moved has run on a changed node',
  )
  await world.until('the second job runs', async () => world.ready('second') === 1)
  expect(world.created('second')).toBe(1)
})

test('the deadline of a job runs on between windows, and the result names the job that it ended', async () => {
  await using world = await startServicesWorld()
  await world.patchCluster({ drain: { waitCompleted: { timeout: '30m' } } })
  await world.run('training', LONG_JOB)
  await requestRestarts(world, ['worker-1'])
  const { metadata } = await world.saying('waiting for long jobs')
  const closed = { start: '2020-01-01T00:00:00Z', end: formatTimestamp(world.clock.now() + 20 * MINUTE) }
  await world.patchCluster({ policy: { exceptions: [closed] } })
  await world.ended(metadata.name)
  await untilPolicy(world, 'WindowClosed')
  expect(await world.cordoned()).toEqual([])
  world.clock.skip(31 * MINUTE)
  await untilPolicy(world, 'UpToDate')
  const messages = (await world.client.list(NODE_OPERATIONS)).items.map(({ status }) => status?.message)
  // To Kobe, the jump of the clock is a silent watch. If a pod changes within a second of it, the result says that it listed anew.
  expect(messages).toContainEqual(
    expect.stringMatching(
      /^1 node restarted\. (Not watched for gaps: [^.]+\. )?Ended while running: Job default\/training($|\. Not proven)/,
    ),
  )
  expect((await world.cluster()).status).not.toHaveProperty('jobWaits')
})

test('a repair succeeds beside another dead node, and names it', async () => {
  await using world = await startServicesWorld()
  for (const name of WORKERS.slice(1)) await world.annotate(NODES, name, { [NODE_ANNOTATIONS.neverReady]: 'true' })
  await world.until('both are down', async () => (await world.cluster()).status?.groups?.[0]?.unavailable === 2)
  expect(await world.operate('repair', { strategy: 'Replace', selector: { names: ['worker-2'] } })).toMatchObject({
    phase: 'Succeeded',
    message: '1 node replaced. Still down: worker-3',
  })
})
