/** What workloads go through during node operations with default settings, on simulated nodes. */
import { describe, expect, test } from 'vitest'
import { DEPLOYMENTS } from '../../../src/api/builtin/apps.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { Annotation, Label } from '../../../src/api/v1alpha1/labels.ts'
import { NODE_ANNOTATIONS, POD_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { pinnedTo, RESTART, startServicesWorld } from '../../support/harness/services-world.ts'

const SLOW = { [POD_ANNOTATIONS.readyDelay]: '700ms' }
const NEVER_READY = { [POD_ANNOTATIONS.neverReady]: 'true' }
const OPTS_IN = { [Annotation.startFirst]: 'true' }
const REPLACE = { strategy: 'Replace' } as const
const FIRST = { ...RESTART, selector: { names: ['worker-1'] } }

type World = Awaited<ReturnType<typeof startServicesWorld>>

const planSays = (world: World) =>
  expect.poll(async () => (await world.plan()).notes.map(({ message }) => message).join('\n'), { timeout: 30_000 })

const refuseNewPods = ({ client }: World) =>
  client.raw('POST', '/api/v1/namespaces/default/resourcequotas', {
    metadata: { name: 'mem' },
    spec: { hard: { 'limits.memory': '10Gi' } },
  })

describe('slow workloads', () => {
  test.each([
    ['a restart', RESTART],
    ['a restart of two nodes at a time', { ...RESTART, maxUnavailable: 2 }],
    ['a rotation', REPLACE],
    ['an upgrade', { type: 'Upgrade', version: 'v1.36.4' }],
    ['a scale-down', { type: 'Scale', nodes: ['worker-1', 'worker-2'] }],
  ] as const)('stay up through %s, and are whole at its end', async (_title, spec) => {
    await using world = await startServicesWorld()
    await world.run('pair', { replicas: 2, on: 'worker-1', script: SLOW })
    await world.run('single', { on: 'worker-1', script: SLOW, annotations: OPTS_IN })
    await world.budget('single', { minAvailable: 1 })
    await world.run('store', { kind: 'StatefulSet', replicas: 3, script: SLOW })
    await world.want('workers', { image: 'v2' })
    await world.patchCluster({ pace: { canary: 'Off' } })
    await world.begin('roll', spec as object)
    await world.until('a pod is kept', async () => world.created('pair') > 2)
    await world.replaceOperator()
    expect((await world.ended('roll')).status).toMatchObject({
      phase: 'Succeeded',
      message: expect.not.stringContaining('Without'),
    })
    expect(world.fewest).toEqual({ pair: 1, single: 1, store: 2 })
    expect(['pair', 'single', 'store'].map(world.ready)).toEqual([2, 1, 3])
  })
})

test.each(['Deployment', 'StatefulSet'] as const)(
  'a quota that refuses the successors of a %s costs one pod',
  async (kind) => {
    await using world = await startServicesWorld()
    await world.run('shop', { kind, replicas: 3 })
    await refuseNewPods(world)
    await world.begin('roll', RESTART)
    const { status } = await world.ended(await world.timeOut('failed quota'))
    expect(status?.message).toMatch(/^PodsNotReady: .* default\/shop has 2 of 3 pods Ready .*failed quota: mem/)
    expect([world.fewest, [...world.touched], await world.cordoned()]).toEqual([{ shop: 2 }, ['worker-1'], []])
    expect((await world.operate('anyway', { ...RESTART, overrides: { allowPendingPods: true } })).phase).toBe(
      'Succeeded',
    )
  },
)

test('a workload that is scaled down meanwhile has lost nothing', async () => {
  await using world = await startServicesWorld()
  await world.run('shop', { replicas: 3 })
  await refuseNewPods(world)
  await world.begin('roll', FIRST)
  await world.saying('failed quota')
  await world.patch(DEPLOYMENTS, 'shop', { spec: { replicas: 2 } })
  expect((await world.ended('roll')).status?.phase).toBe('Succeeded')
})

test('a rotation keeps the old machine while its pods are not Ready on the new one', async () => {
  await using world = await startServicesWorld()
  await world.run('shop', { replicas: 3, script: SLOW })
  world.scriptNewPods(NEVER_READY)
  await world.want('workers', { image: 'v2' })
  await world.begin('roll', REPLACE)
  expect(await world.frozen(await world.timeOut('has yet to show that the new node'))).toMatchObject({
    reason: 'PodsNotReady',
    message: expect.stringContaining('do not run on the old nodes either'),
  })
  expect([await world.images(), await world.cordoned()]).toEqual([['a:v1', 'a:v2', 'b:v1', 'c:v1'], []])
})

test('a node is back only with its DaemonSets, and one that stays broken stops the restart', async () => {
  await using world = await startServicesWorld()
  await world.run('ingress', { kind: 'DaemonSet', replicas: 3, script: { [POD_ANNOTATIONS.readyDelay]: '1s' } })
  await world.annotate(NODES, 'worker-2', { [NODE_ANNOTATIONS.bootDelay]: '1h' })
  await world.begin('roll', RESTART)
  await world.until('the second node goes', async () => world.touched.has('worker-2'))
  const pod = world.podsOf('ingress').find(({ spec }) => spec.nodeName === 'worker-2')!
  await world.annotate(PODS, pod.metadata.name, NEVER_READY)
  await world.annotate(NODES, 'worker-2', { [NODE_ANNOTATIONS.bootDelay]: '1s' })
  const cause = 'DaemonSet default/ingress is not Ready again on worker-2'
  expect((await world.ended(await world.timeOut(cause))).status?.message).toMatch(
    new RegExp(`^Suspect: worker-2. NodeSuspect: .*${cause}`),
  )
  expect([world.fewest, world.touched.has('worker-3')]).toEqual([{ ingress: 2 }, false])
  expect((await world.cluster()).status?.damage).toMatchObject([
    { name: 'DaemonSet default/ingress', nodes: ['worker-2'] },
  ])
})

test('the plan and the result name gaps and ended Jobs, and what was broken before holds nothing', async () => {
  await using world = await startServicesWorld()
  await world.run('single', { on: 'worker-2', script: SLOW })
  await world.run('pinned', { replicas: 2, pod: pinnedTo('worker-1'), script: SLOW })
  await world.run('report', { kind: 'Job', script: { [POD_ANNOTATIONS.runFor]: '6h' } })
  await world.run('broken', { script: NEVER_READY, ready: 0 })
  await world.patchCluster({ healthChecks: [{ name: 'all', type: 'workloads' }] })
  await planSays(world).toContain(
    'Deployment default/pinned (its pods fit on no other node), Deployment default/single (one replica)',
  )
  await planSays(world).toContain('kobe.kunobi.ninja/drain=wait-completed: Job default/report')
  await planSays(world).toContain('not Ready now: Deployment default/broken (0 of 1 Ready)')
  const { phase, message } = await world.operate('roll')
  expect(phase).toBe('Succeeded')
  expect(message).toMatch(
    /Without a Ready pod: (Deployment default\/(pinned|single) for \d+s[,.] ){2}Ended while running: Job default\/report\. Never tried on a changed node: Deployment default\/single$/,
  )
  // The soft taint has steered it to the node that was done.
  expect(world.created('single')).toBe(2)
  expect(JSON.stringify(await world.nodes())).not.toContain(`"${Label.rotation}"`)
})

test('without the right to restart a Deployment, the plan says so and the ordinary drain applies', async () => {
  await using world = await startServicesWorld((client) => ({
    ...client,
    patch: (type, ...rest) =>
      type.plural === 'deployments'
        ? Promise.reject(new KubeError('Forbidden', 'cannot patch'))
        : client.patch(type, ...rest),
  }))
  await world.run('single', { on: 'worker-1', script: SLOW })
  await world.patchCluster({ policy: { startFirst: { matchLabels: { app: 'single' } } } })
  await planSays(world).toMatch(/default\/single cannot start its new pod first.*ClusterRole kobe-start-first/)
  expect((await world.operate('roll', FIRST)).message).toContain('Without a Ready pod: Deployment default/single')
})
