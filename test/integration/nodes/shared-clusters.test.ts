/** Operations among other people's workloads, on a virtual clock. The observer of the generated clusters judges each run too. */
import { expect, test } from 'vitest'
import { JOBS } from '../../../src/api/builtin/batch.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { Annotation, Label } from '../../../src/api/v1alpha1/labels.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { judgeCluster } from '../../../src/core/doctor/clusters.ts'
import { POD_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { isReady, type Stored } from '../../explore/clusters/api-server.ts'
import { onePerNode } from '../../explore/clusters/full-nodes.ts'
import { CLUSTER, inWorld, type MessyWorld, MINUTE_MS } from '../../explore/clusters/run-scenario.ts'
import { type App, restartOf, type Scenario } from '../../explore/clusters/scenario.ts'
import { DATABASES } from '../../explore/clusters/tenants.ts'

const web = (app: Partial<App>): App => ({ name: 'web', kind: 'Deployment', replicas: 3, on: 1, ...app })
const statusOf = ({ api }: MessyWorld): Stored => api.get(MANAGED_CLUSTERS, CLUSTER).status
const setSpec = ({ api }: MessyWorld, spec: object): Stored => api.patch(MANAGED_CLUSTERS, CLUSTER, { spec })

/** A failure comes after two minutes instead of thirty. */
const impatiently = (scenario: Scenario, act: (world: MessyWorld) => Promise<void>): Promise<void> =>
  inWorld(scenario, async (world) => {
    setSpec(world, { nodeTimeout: '2m' })
    await act(world)
  })

test.for<[string, App[], RegExp]>([
  ['pods of an operator', [web({ kind: 'Custom', script: { 'ready-delay': '30s' } })], /^5 nodes restarted$/],
  [
    'two single replicas behind one Service',
    ['a', 'b'].map((name) => web({ name, replicas: 1, service: 'shop', script: { 'ready-delay': '9s' } })),
    /Without a Ready pod: Deployment default\/[ab]/,
  ],
  ['a budget that allows all to go', [web({ budget: { name: 'web', spec: { maxUnavailable: 3 } } })], /restarted$/],
  [
    'a typo after the recovery',
    [web({ later: 'typo', spec: { strategy: { type: 'Recreate' } } })],
    /web for \w+ so far \(not foreseen\). Not waited for: .*new revision/,
  ],
  ['more replicas than there is room for', [web({ replicas: 1, later: 'grow', pod: onePerNode('web') })], /^5 nodes/],
  ['a quota that is full', [web({ quota: 'full' })], /Without a Ready pod/],
  [
    'a step of a workflow',
    [web({ kind: 'Custom', replicas: 1, flaps: true, script: { 'run-for': '5h' }, pod: { restartPolicy: 'Never' } })],
    /Ended while running: Database default\/web/,
  ],
  [
    'a pod that fails every minute',
    [web({ replicas: 1, script: { 'crash-after': '60s' }, flaps: true })],
    /failed repeatedly/,
  ],
  [
    'a pod that needs its long grace period',
    [web({ replicas: 1, script: { 'stop-delay': '400s' }, pod: { terminationGracePeriodSeconds: 600 } })],
    /^5 nodes/,
  ],
  [
    'slow successors under a budget',
    [web({ replicas: 5, script: { 'ready-delay': '100s' }, budget: { name: 'web', spec: { maxUnavailable: 1 } } })],
    /^5 nodes/,
  ],
  [
    'a majority that is pinned to one node',
    [web({ kind: 'StatefulSet', isPinned: true, pod: { nodeSelector: { 'kubernetes.io/hostname': 'worker-1' } } })],
    /Without a majority: StatefulSet default\/web/,
  ],
])('a restart succeeds with %s', ([, apps, message]) =>
  inWorld(restartOf({ apps }), async ({ operate, verdicts }) => {
    expect(await operate()).toEqual({ phase: 'Succeeded', message: expect.stringMatching(message), undone: [] })
    expect(verdicts).toEqual([])
  }),
)

test.for<[string, Partial<App>, string]>([
  [
    'a webhook that admits its own pod',
    { replicas: 1, isWebhook: true },
    'is the last pod of the webhook web.example.com',
  ],
  ['a last pod that would not be recreated', { quota: 'overdrawn' }, 'whose new pods are refused: exceeded quota'],
  [
    'crashing pods under a budget',
    {
      script: { 'crash-after': '1s', 'never-ready': 'true' },
      flaps: true,
      budget: { name: 'web', spec: { maxUnavailable: 1 } },
    },
    'unhealthyPodEvictionPolicy',
  ],
  [
    'the majority of a StatefulSet',
    { kind: 'StatefulSet', spec: { podManagementPolicy: 'Parallel' }, brokenPod: 'web-1' },
    'keeps the majority',
  ],
])('a node that is blocked by %s goes last, and the result says why', ([, app, words]) =>
  impatiently(restartOf({ apps: [web({ ...app, blocks: 'all' })] }), async ({ operate, verdicts }) => {
    expect(await operate()).toEqual({ phase: 'Failed', message: expect.stringContaining(words), undone: ['worker-1'] })
    expect(verdicts).toEqual([])
  }),
)

test.for([
  ['Deployment', 'an override'],
  ['Custom', 'the annotation'],
] as const)('a repeat takes no further pod of a %s, until %s accepts the loss', ([kind, way]) =>
  impatiently(restartOf({ apps: [{ name: 'web', kind, replicas: 3, trouble: 'quota' }] }), async (world) => {
    const { api, operate, verdicts } = world
    await operate()
    const { phase, message } = await operate()
    expect([phase, verdicts, api.all(PODS).length]).toEqual(['Failed', [], 2])
    const [, since] = /default\/web has 2 of 3 pods Ready.*--accept-damage.*accept-damage=(\S+Z)/.exec(message)!
    if (way === 'the annotation')
      api.patch(MANAGED_CLUSTERS, CLUSTER, { metadata: { annotations: { [Annotation.acceptDamage]: since } } })
    const overrides = way === 'an override' ? { acceptDamage: true } : undefined
    await operate({ overrides })
    expect(api.all(PODS)).toHaveLength(1)
    expect(statusOf(world).damage).toMatchObject([{ ready: 2 }])
  }),
)

test('a repeat does a repaired node before one that stays blocked, which it names once', () => {
  const apps = [web({ on: 2, trouble: 'unready' }), web({ name: 'gate', replicas: 1, isWebhook: true, blocks: 'all' })]
  return impatiently(restartOf({ apps }), async ({ operate, tenants, verdicts }) => {
    expect((await operate()).undone).toContain('worker-2')
    tenants.mend()
    const { undone, message } = await operate()
    expect([undone, verdicts]).toEqual([['worker-1'], []])
    expect(message.match(/is the last pod of the webhook/g)).toHaveLength(1)
  })
})

test('a typo in a DaemonSet during a restart blocks only the node that still runs its old revision', () => {
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['worker-4', 'worker-5'] }]
  const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] } }
  const daemon: App = {
    name: 'agent',
    kind: 'DaemonSet',
    replicas: 0,
    later: 'typo',
    pod: { affinity: { nodeAffinity } },
  }
  return impatiently(restartOf({ apps: [daemon] }), async ({ operate }) => {
    expect(await operate()).toMatchObject({
      message: expect.stringContaining('DaemonSet default/agent'),
      undone: ['worker-5'],
    })
  })
})

test('a typo right after a recovery holds nothing, although another workload is still starting', () => {
  const apps = [
    web({ name: 'slow', replicas: 1, script: { 'ready-delay': '1m' } }),
    web({ name: 'first', replicas: 1, script: { 'ready-delay': '1s' } }),
    web({ replicas: 1, later: 'typo', script: { 'ready-delay': '2s' }, spec: { strategy: { type: 'Recreate' } } }),
  ]
  return inWorld(restartOf({ apps }, { operation: 'rotation' }), async ({ api, clock, tenants, operate }) => {
    const isBack = (pod: Stored): boolean =>
      pod.metadata.labels?.app === 'web' && pod.spec.nodeName !== 'worker-1' && isReady(pod)
    api.listeners.push(({ object }) => {
      if (object.kind === 'Pod' && isBack(object)) clock.setTimer(500, () => tenants.change(apps[2]!))
    })
    expect(await operate()).toMatchObject({ phase: 'Succeeded', undone: [] })
  })
})

test('a node goes last if pending pods would take the room on its replacement', () => {
  const apps = [web({ replicas: 1, later: 'grow', pod: onePerNode('web') })]
  return impatiently(restartOf({ apps, cordoned: 5 }, { operation: 'rotation' }), async (world) => {
    world.tenants.change(apps[0]!)
    await world.clock.advance(MINUTE_MS)
    const { message, undone } = await world.operate()
    expect(undone).toEqual(['worker-1', 'worker-2', 'worker-3', 'worker-4'])
    expect(message).toContain('would have no place')
  })
})

test('a cancellation names the workload that it leaves short, and so does the doctor', () =>
  impatiently(restartOf({ apps: [web({ trouble: 'unready' })] }), async ({ api, clock, operate }) => {
    clock.setTimer(20_000, () =>
      api.patch(NODE_OPERATIONS, api.all(NODE_OPERATIONS)[0].metadata, { spec: { cancel: true } }),
    )
    expect(await operate()).toMatchObject({
      phase: 'Cancelled',
      message: expect.stringMatching(/Not recovered yet.*default\/web/),
    })
    expect(JSON.stringify(judgeCluster(api.get(MANAGED_CLUSTERS, CLUSTER), undefined, 0))).toContain(
      'default/web has not recovered',
    )
  }))

test('a recovery clears the damage without an operation', () =>
  impatiently(restartOf({ apps: [web({ trouble: 'unready' })] }), async (world) => {
    await world.operate()
    expect(statusOf(world).damage).toHaveLength(1)
    world.tenants.mend()
    await world.clock.advance(MINUTE_MS)
    expect(statusOf(world)).not.toHaveProperty('damage')
  }))

test('a new generation of an owner that Kobe may read clears what is owed to it', () =>
  impatiently(
    restartOf({ apps: [web({ kind: 'Custom', trouble: 'quota' })] }, { readsOwners: true }),
    async (world) => {
      await world.operate()
      expect(statusOf(world).damage).toHaveLength(1)
      world.api.patch(DATABASES, { name: 'web', namespace: 'default' }, { spec: { replicas: 2 } })
      await world.clock.advance(MINUTE_MS)
      expect(statusOf(world)).not.toHaveProperty('damage')
    },
  ))

test('a failed hook stays owed, holds further nodes, and runs first once it is repaired', () =>
  inWorld(restartOf({ hook: 'fails' }), async (world) => {
    await world.operate()
    const repeat = await world.operate()
    expect(repeat).toMatchObject({
      phase: 'Failed',
      message: expect.stringMatching(/worker-1: hook check.*--accept-damage/),
    })
    expect(repeat.undone).toHaveLength(4)
    expect((await world.operate({ selector: { names: ['worker-1'] } })).phase).toBe('Failed')
    world.tenants.mend()
    expect(await world.operate()).toMatchObject({ phase: 'Succeeded', undone: [] })
    expect(world.verdicts).toEqual([])
    expect(statusOf(world)).not.toHaveProperty('owedHooks')
  }))

test('a cancellation that waits for a hook names it, its deadline and the way out', () =>
  inWorld(restartOf({}), async (world) => {
    const { api, clock } = world
    const annotations = { [POD_ANNOTATIONS.runFor]: '1h' }
    setSpec(world, {
      hooks: [{ name: 'flush', when: 'AfterDrain', image: 'a', namespace: 'kube-system', timeout: '10m', annotations }],
    })
    api.listeners.push(({ type, object: { metadata } }) => {
      if (type === 'ADDED' && metadata.name.includes('pull') && metadata.ownerReferences)
        api.patch(PODS, metadata, { metadata: { annotations: { [POD_ANNOTATIONS.runFor]: null } } })
    })
    const operation = (): Stored => api.all(NODE_OPERATIONS)[0]
    let message = ''
    clock.setTimer(20_000, () => api.patch(NODE_OPERATIONS, operation().metadata, { spec: { cancel: true } }))
    clock.setTimer(90_000, () => {
      message = operation().status.nodes[0].message
      api.delete(JOBS, api.all(JOBS).at(-1).metadata)
    })
    expect((await world.operate()).phase).toBe('Cancelled')
    expect(message).toMatch(/hook is running.* until 20\d\d-.*kubectl delete job -n kube-system \S*flush/)
  }))

test('a dead worker goes last with CountInGroup, and the failure names that setting without it', () =>
  impatiently(restartOf({ dead: 1, cordoned: 1 }, { maxUnavailable: 3 }), async (world) => {
    setSpec(world, { repair: null })
    expect((await world.operate()).message).toContain('repair.unreadyWorkers: CountInGroup')
    setSpec(world, { repair: { unreadyWorkers: 'CountInGroup' } })
    expect((await world.operate()).undone.filter((name) => name !== 'worker-1')).toEqual([])
  }))

test('beside a DaemonSet that fails everywhere, a restarted node stays out of the load balancers until its pod is back', () =>
  impatiently(restartOf({ apps: [{ name: 'agent', kind: 'DaemonSet', replicas: 0 }] }), async (world) => {
    const { api, clock } = world
    const node = (): Stored => api.get(NODES, { name: 'worker-1' })
    const breakDaemon = (value: string | null): void => {
      for (const { metadata } of api.all(PODS))
        api.patch(PODS, metadata, { metadata: { annotations: { [POD_ANNOTATIONS.neverReady]: value } } })
    }
    clock.setTimer(10_000, () => breakDaemon('true'))
    await world.operate()
    await clock.advance(MINUTE_MS)
    expect(statusOf(world).lastError).toContain('worker-1: it takes pods, but stays out of the load balancers')
    expect([node().spec.unschedulable, node().metadata.labels[Label.excludeFromLoadBalancers]]).toEqual([
      undefined,
      'true',
    ])
    breakDaemon(null)
    await clock.advance(MINUTE_MS)
    expect(JSON.stringify(node().metadata)).not.toContain('exclude')
  }))

test('the check names a workload that is short already, and one that keeps data in an emptyDir', () => {
  const cache = web({ name: 'cache', pod: { volumes: [{ name: 'data', emptyDir: {} }] } })
  return inWorld(restartOf({ apps: [web({ script: { 'never-ready': 'true' } }), cache] }), async ({ check }) => {
    const notChecked = (await check()).notChecked.join('\n')
    expect(notChecked).toMatch(/short of Ready pods already: Deployment default\/web \(0 of \d Ready\)$/m)
    expect(notChecked).toMatch(/emptyDir volumes.*: Deployment default\/cache$/m)
  })
})
