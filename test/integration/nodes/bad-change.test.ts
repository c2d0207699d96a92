/** Bad changes, sick workloads and silent watches, on a virtual clock. The observer judges each run too. */
import { expect, test } from 'vitest'
import { DEPLOYMENTS } from '../../../src/api/builtin/apps.ts'
import { EVENTS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { Annotation, Label } from '../../../src/api/v1alpha1/labels.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { isReady, podsOfApp, type Stored } from '../../explore/clusters/api-server.ts'
import { CLUSTER, inWorld, type MessyWorld, MINUTE_MS, runScenario } from '../../explore/clusters/run-scenario.ts'
import { type App, type Ingredient, restartOf, type Scenario } from '../../explore/clusters/scenario.ts'
import { scripted } from '../../explore/clusters/tenants.ts'

const WEB: App = { name: 'web', kind: 'Deployment', replicas: 5 }
const SINGLE: App = { name: 'admin', kind: 'Deployment', replicas: 1, on: 2 }
const PINNED: App = {
  ...SINGLE,
  on: 1,
  isPinned: true,
  pod: { nodeSelector: { 'kubernetes.io/hostname': 'worker-1' } },
}
const BAD = { apps: [SINGLE, WEB], breaksNodes: { how: 'image' } } as const
const REST = ['worker-2', 'worker-3', 'worker-4', 'worker-5']

function watched(world: MessyWorld) {
  const { api, clock } = world
  const evictions: string[] = []
  const boots: string[] = []
  api.listeners.push(({ type, object, old }) => {
    if (type === 'EVICTED') evictions.push(`${object.metadata.labels.app} ${object.spec.nodeName}`)
    if (object.kind === 'Node' && old && object.status.nodeInfo.bootID !== old.status.nodeInfo.bootID)
      boots.push(object.metadata.name)
  })
  return {
    ...world,
    evictions,
    boots,
    configure: (spec: object) => api.patch(MANAGED_CLUSTERS, CLUSTER, { spec }),
    cordoned: () => api.all(NODES).flatMap(({ metadata, spec }) => (spec.unschedulable ? metadata.name : [])),
    ready: (app: string) => podsOfApp(api, app).filter(isReady).length,
    /** Scripts each pod that gets a node once the first node has rebooted. */
    scriptNewPods(scriptOf: (pod: Stored) => Record<string, string> | false) {
      api.listeners.push(({ type, object, old }) => {
        const isBound = type === 'MODIFIED' && object.kind === 'Pod' && object.spec.nodeName && !old.spec.nodeName
        const script = isBound && boots.length > 0 && scriptOf(object)
        if (script)
          clock.setTimer(0, () => api.patch(PODS, object.metadata, { metadata: { annotations: scripted(script) } }))
      })
    },
  }
}

const inCluster = (
  ingredient: Omit<Ingredient, 'name'>,
  act: (world: ReturnType<typeof watched>) => Promise<void>,
  more: Partial<Scenario> = {},
) => inWorld(restartOf(ingredient, more), (world) => act(watched(world)))

test.for([
  ['restart', 'image'],
  ['restart', 'unready'],
  ['upgrade', 'crash'],
] as const)('a bad %s (%s) costs one node and no service, and a repeat takes that node first', ([operation, how]) =>
  inCluster(
    { ...BAD, breaksNodes: { how } },
    async ({ operate, status, evictions, cordoned, ready, badChange, verdicts, configure }) => {
      configure({ nodeTimeout: '5m' })
      expect(await operate()).toEqual({
        phase: 'Failed',
        undone: REST,
        message: expect.stringMatching(/^Suspect: worker-1\. /),
      })
      expect(status()).toMatchObject({
        result: { suspects: ['worker-1'] },
        nodes: [{ name: 'worker-1', step: 'Failed' }],
      })
      expect([cordoned(), ready('web'), status().gaps.items]).toEqual([['worker-1'], 5, undefined])
      expect(evictions.filter((one) => !one.endsWith('worker-1'))).toEqual([expect.stringMatching(/^web /)])
      expect(await operate()).toMatchObject({ phase: 'Failed', undone: REST })
      badChange.mend()
      expect(await operate()).toEqual({
        phase: 'Succeeded',
        undone: [],
        message: expect.not.stringMatching(/Suspect|Not proven/),
      })
      expect([cordoned(), verdicts]).toEqual([[], []])
    },
    { operation },
  ),
)

test('automatic mode stops at a suspect node, and a repeat of the same settings restarts it', () =>
  inCluster(BAD, async ({ api, clock, configure, operate, boots, badChange, cordoned }) => {
    configure({
      nodeGroups: [{ ...api.get(MANAGED_CLUSTERS, CLUSTER).spec.nodeGroups[0], settings: { offering: 'large' } }],
      policy: { mode: 'Automatic' },
    })
    await clock.advance(5 * MINUTE_MS)
    for (let step = 0; step < 60; step++) await clock.skip(MINUTE_MS / 2)
    expect([boots, cordoned()]).toEqual([['worker-1'], ['worker-1']])
    expect(api.all(NODE_OPERATIONS).map(({ metadata }) => metadata.labels[Label.automatic])).toHaveLength(1)
    expect(JSON.stringify(api.get(MANAGED_CLUSTERS, CLUSTER).status.policy)).toContain('has probably broken worker-1')
    badChange.mend()
    expect((await operate({ restart: undefined })).phase).toBe('Succeeded')
    expect([boots, cordoned()]).toEqual([['worker-1', 'worker-1', ...REST], []])
  }))

test('a cordon that somebody sets after uncordoning a suspect node is theirs', () =>
  inCluster(BAD, async ({ api, clock, operate, badChange, cordoned }) => {
    await operate()
    badChange.mend()
    for (const unschedulable of [false, true]) {
      api.patch(NODES, { name: 'worker-1' }, { spec: { unschedulable } })
      await clock.advance(5_000)
    }
    expect([(await operate()).phase, cordoned()]).toEqual(['Succeeded', ['worker-1']])
  }))

test('a node that a failing pod must return to is named, and not cordoned', () => {
  return inCluster({ ...BAD, apps: [PINNED] }, async ({ operate, cordoned, evictions, boots }) => {
    expect((await operate()).message).toMatch(/^Down: Deployment default\/admin\. Suspect: worker-1\. /)
    expect([cordoned(), evictions]).toEqual([[], ['admin worker-1']])
    await operate()
    expect(boots).toEqual(['worker-1', 'worker-1'])
  })
})

test('if the successors fail on an unchanged node too, the workload is named and no node stays cordoned', () =>
  inCluster({ apps: [WEB] }, async ({ operate, scriptNewPods, cordoned, status }) => {
    scriptNewPods(() => ({ 'no-image': 'true' }))
    expect((await operate()).message).toMatch(
      /^PodsFailing: new pods of Deployment default\/web do not run on unchanged nodes/,
    )
    expect([cordoned(), status().result.suspects]).toEqual([[], undefined])
  }))

test('no node is blamed for pods that crash after 100 seconds on every node', () =>
  inCluster({ apps: [WEB] }, async ({ operate, configure, scriptNewPods, cordoned, status }) => {
    configure({ pace: { soakTime: '30s' }, drain: { loadBalancerDelay: '2m' } })
    scriptNewPods(() => ({ 'crash-after': '100s' }))
    expect((await operate()).message).toMatch(
      /PodsFailing: new pods of Deployment default\/web do not run on unchanged/,
    )
    expect([cordoned(), status().result.suspects]).toEqual([[], undefined])
  }))

test('no node is blamed for pods that crash only while their pinned database is down', () => {
  const database: App = { ...PINNED, on: 2, pod: { nodeSelector: { 'kubernetes.io/hostname': 'worker-2' } } }
  return inCluster(
    { apps: [database, { ...WEB, replicas: 1, on: 2 }] },
    async ({ api, clock, operate, configure, cordoned }) => {
      configure({ drain: { loadBalancerDelay: '1m' } })
      api.listeners.push(({ object, old }) => {
        if (object.kind !== 'Pod' || object.metadata.labels.app !== 'admin' || !old || isReady(object) === isReady(old))
          return
        const annotations = scripted({ 'crash-after': isReady(object) ? null : '1s' })
        clock.setTimer(0, () => api.patch(PODS, podsOfApp(api, 'web')[0].metadata, { metadata: { annotations } }))
      })
      expect((await operate()).message).toMatch(
        /^PodsFailing: pods of Deployment default\/web crashed while .*wait-for-ready=false/,
      )
      expect(cordoned()).toEqual([])
    },
  )
})

test('settings that an earlier rollout gave to one node are tried there first', () =>
  inCluster(BAD, async ({ api, configure, operate, boots }) => {
    configure({
      nodeGroups: [{ ...api.get(MANAGED_CLUSTERS, CLUSTER).spec.nodeGroups[0], settings: { offering: 'large' } }],
    })
    await operate({ restart: undefined, selector: { names: ['worker-1'] } })
    expect((await operate({ restart: undefined })).message).toMatch(/^Suspect: worker-1/)
    expect(boots).toEqual(['worker-1'])
  }))

test('the soak catches pods that crash after 45 seconds', () =>
  inCluster({ apps: [WEB] }, async ({ operate, configure, scriptNewPods, boots, cordoned }) => {
    configure({ pace: { soakTime: '1m' } })
    scriptNewPods(({ spec }) => boots.includes(spec.nodeName) && { 'crash-after': '45s' })
    await operate()
    expect([boots, cordoned()]).toEqual([['worker-1'], ['worker-1']])
  }))

test('the soak counts against no timeout', () =>
  inCluster({ apps: [SINGLE, WEB] }, async ({ operate, configure, clock }) => {
    configure({ pace: { soakTime: '10m' }, nodeTimeout: '2m' })
    const start = clock.now()
    expect((await operate()).phase).toBe('Succeeded')
    expect(clock.now() - start).toBeGreaterThan(10 * MINUTE_MS)
  }))

test.for([
  ['a slow image pull is no failure', 0, 'Succeeded'],
  ['a sandbox that cannot be created is one', 25, 'Failed'],
] as const)('%s', ([, count, phase]) =>
  inCluster({ apps: [WEB] }, async ({ api, operate, scriptNewPods }) => {
    scriptNewPods(({ metadata: { name, namespace, uid }, spec }) => {
      if (count > 0)
        api.create(EVENTS, {
          metadata: { name, namespace },
          involvedObject: { uid },
          reason: 'FailedCreatePodSandBox',
          count,
        })
      return spec.nodeName === 'worker-1' && { 'start-delay': '4m' }
    })
    expect((await operate({ selector: { names: ['worker-1', 'worker-2', 'worker-3'] } })).phase).toBe(phase)
  }),
)

test('the soak ends although its pods are deleted again and again', () =>
  inCluster(
    { apps: [{ ...WEB, replicas: 2, on: 2, script: { 'ready-delay': '70s' }, turnsOver: true }] },
    async ({ operate, configure }) => {
      configure({ pace: { soakTime: '2m' }, nodeTimeout: '10m' })
      expect((await operate()).phase).toBe('Succeeded')
    },
  ))

test('a restart does not succeed during the soak', () =>
  inCluster({ apps: [PINNED] }, async ({ operate, configure, clock }) => {
    configure({ pace: { soakTime: '5m' }, nodeTimeout: '2m' })
    const start = clock.now()
    expect((await operate({ selector: { names: ['worker-1'] } })).phase).toBe('Succeeded')
    expect(clock.now() - start).toBeGreaterThan(5 * MINUTE_MS)
  }))

test('a result without a proof says so', () =>
  inCluster({ apps: [WEB] }, async ({ operate }) => {
    expect((await operate({ selector: { names: ['worker-1'] } })).message).toContain('Not proven')
  }))

test('the last pod of a sick workload blocks its node, as the check foresees, until the workload opts out', () =>
  inCluster(
    { apps: [{ ...WEB, replicas: 2, isSick: true, blocks: 'ready' }] },
    async ({ api, check, operate, configure, ready, verdicts }) => {
      configure({ nodeTimeout: '3m' })
      const node = podsOfApp(api, 'web').find(isReady).spec.nodeName
      const message = expect.stringMatching(/default\/web-\S+ fails with .*wait-for-ready=false.*--allow-pending-pods/)
      expect(await check()).toMatchObject({ blocked: [{ node, message }], gaps: [] })
      expect(await operate()).toEqual({ phase: 'Failed', undone: [node], message })
      expect([ready('web'), verdicts]).toEqual([1, []])
      api.patch(
        DEPLOYMENTS,
        { name: 'web', namespace: 'default' },
        { metadata: { annotations: { [Annotation.waitForReady]: 'false' } } },
      )
      expect((await operate()).undone).toEqual([])
    },
  ))

test('no eviction relies on a watch that has fallen silent, and the result names that time', () =>
  inCluster({ apps: [{ ...WEB, replicas: 2, on: 2 }], silences: 'web' }, async ({ operate, verdicts, status }) => {
    expect((await operate()).message).toContain('Not watched for gaps')
    expect([verdicts, status().gaps.items]).toEqual([[], undefined])
  }))

test.each([
  [Annotation.karpenterDoNotDisrupt, ['worker-2']],
  [Annotation.karpenterDoNotRepair, []],
])("a node of Karpenter has %s from its cordon to the end, and a user's own annotation stays", (guard, undone) =>
  inCluster({}, async ({ api, operate }) => {
    const labels = { 'karpenter.sh/nodepool': 'default' }
    api.patch(NODES, { name: 'worker-1' }, { metadata: { labels } })
    api.patch(NODES, { name: 'worker-2' }, { metadata: { labels, annotations: { [guard]: 'true' } } })
    const whileCordoned = new Set<string>()
    api.listeners.push(({ object: { metadata, spec } }) => {
      if (metadata.name === 'worker-1' && spec?.unschedulable) whileCordoned.add(metadata.annotations[guard])
    })
    expect([(await operate()).undone, [...whileCordoned]]).toEqual([undone, ['true']])
    expect(api.all(NODES).flatMap(({ metadata }) => (metadata.annotations[guard] ? metadata.name : []))).toEqual([
      'worker-2',
    ])
  }),
)

test('a repeat waits for the pod that crashed on the suspect node, as for any other', async () => {
  const busy = { kind: 'Deployment', script: { 'ready-delay': '70s' }, turnsOver: true } as const
  const apps: App[] = [
    { ...busy, name: 'turnover-a', replicas: 3 },
    { ...busy, name: 'turnover-b', replicas: 2 },
    { ...busy, name: 'turnover-c', replicas: 2, on: 3 },
    { ...WEB, name: 'bad-change' },
  ]
  const repeated = { seed: 5527089, maxUnavailable: 3, repeats: 2, mends: true, readsOwners: true }
  expect(await runScenario(restartOf({ apps, cordoned: 5, breaksNodes: { how: 'crash' } }, repeated))).toEqual([])
})

const MISTYPED: App = { name: 'typo', kind: 'Deployment', replicas: 1, on: 1, later: 'typo' }

test('a typo holds nothing if its workload had recovered, and its pod only waits for the proof on a cordoned node', async () => {
  const apps: App[] = [
    { ...MISTYPED, script: { 'ready-delay': '30s' }, spec: { strategy: { type: 'Recreate' } } },
    { name: 'operator', kind: 'Custom', replicas: 3, on: 3, script: { 'ready-delay': '8s' } },
  ]
  expect(await runScenario(restartOf({ apps }, { seed: 5527222, maxUnavailable: 2 }))).toEqual([])
})

test('a typo holds nothing if it is made while the trial pod of its workload soaks', async () => {
  const members = { kind: 'StatefulSet', replicas: 5, spec: { podManagementPolicy: 'Parallel' } } as const
  const apps: App[] = [
    { ...MISTYPED, replicas: 4, script: { 'ready-delay': '1s' } },
    { ...members, name: 'broken-member', on: 5, script: { 'ready-delay': '8s' }, brokenPod: 'broken-member-1' },
  ]
  expect(await runScenario(restartOf({ apps }, { seed: 5527233 }))).toEqual([])
})
