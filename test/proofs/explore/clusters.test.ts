import { expect, test } from 'vitest'
import { LEASES, NODE_LEASE_NAMESPACE } from '../../../src/api/builtin/coordination.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { CLUSTER, inWorld, runScenario } from '../../explore/clusters/run-scenario.ts'
import { crowdedWorkers, generateScenario, restartOf } from '../../explore/clusters/scenario.ts'

/** Every way has a seed among these. */
const SEEDS = 12

/** `npm run explore -- clusters --seed N --seeds 1` shrinks a failure, and `--trace` shows it. */
test.for(Array.from({ length: SEEDS }, (_, index) => index + 1))(
  'the cluster of seed %i gets no verdict',
  async (seed) => {
    expect(await runScenario(generateScenario(seed))).toEqual([])
  },
)

/** Each row says what its seed is kept for, so that a change of the generator cannot empty it unnoticed. */
test.for([
  [38, 'retirement', 'closed', 'deletes'],
  [118, 'retirement', 'bad-change', 'none'],
  [277, 'retirement', 'kills', 'replaces'],
  [349, 'retirement', 'only-copy', 'replaces'],
  [358, 'retirement', 'daemon', 'deletes'],
  [701885, 'retirement', 'closed', 'replaces'],
  [700584, 'restart', 'priorities'],
  [19, 'rotation', 'bad-change'],
  [67, 'rotation', 'bad-signal'],
  [28, 'rotation-without-surge', 'bad-change'],
  [127, 'scale-down', 'bad-change'],
] as const)('seed %i, a %s with the ingredient %s, gets no verdict', async ([seed, operation, ingredient, command]) => {
  const scenario = generateScenario(seed)
  expect([scenario.operation, scenario.retirement?.command]).toEqual([operation, command])
  expect(scenario.ingredients.map(({ name }) => name)).toContain(ingredient)
  expect(await runScenario(scenario)).toEqual([])
})

test('a pod that is evicted at the end of a long drain gets time to start, although others wait for the new node', async () => {
  const budget = { name: 'db', spec: { maxUnavailable: 1 } }
  const spec = { podManagementPolicy: 'Parallel' }
  const db = { name: 'db', kind: 'StatefulSet', replicas: 2, on: 1, spec, budget, rebalancesFor: 450 } as const
  const apps = [{ ...db, script: { 'ready-delay': '8s' } }, ...crowdedWorkers('crowded', 'placeholder')]
  expect(await runScenario(restartOf({ apps }, { operation: 'rotation-without-surge' }))).toEqual([])
})

test('the check and the result name a Job on a node that is not Ready', async () => {
  const job = { name: 'job', kind: 'Job', replicas: 1, on: 4, script: { 'run-for': '10h' } } as const
  await inWorld(restartOf({ dead: 4, apps: [job] }), async ({ check, operate }) => {
    expect((await check()).jobs).toMatchObject([{ job: 'Job default/job' }])
    expect((await operate()).message).toContain('Ended while running: Job default/job')
  })
})

test('the observer finds harm and an untrue success where an override causes them', async () => {
  const scenario = restartOf({ apps: [{ name: 'web', kind: 'Deployment', replicas: 2, on: 1, trouble: 'quota' }] })
  await inWorld(scenario, async ({ operate, verdicts }) => {
    await operate({ overrides: { allowPendingPods: true } })
    expect(new Set(verdicts.map(({ kind }) => kind))).toEqual(new Set(['Harm', 'Untruth']))
  })
})

test.for(['rotation', 'rotation-without-surge', 'scale-down'] as const)(
  'the observer finds a machine that a %s ends before the soak is over',
  async (operation) => {
    const scenario = restartOf({ apps: [{ name: 'web', kind: 'Deployment', replicas: 5 }] }, { operation })
    await inWorld(scenario, async ({ api, operate, verdicts }) => {
      api.patch(MANAGED_CLUSTERS, CLUSTER, { spec: { pace: { canary: 'Off' } } })
      await operate()
      expect(verdicts).toContainEqual({ kind: 'Harm', message: expect.stringContaining('has soaked for only') })
    })
  },
)

test('the observer finds a node that is left undone for a reason that it does not know', async () => {
  await inWorld(restartOf({}), async ({ api, operate, verdicts }) => {
    api.patch(NODES, { name: 'worker-3' }, { metadata: { annotations: { [Annotation.doNotDisrupt]: 'true' } } })
    await operate()
    expect(verdicts).toEqual([{ kind: 'Needless stop', message: expect.stringContaining('[worker-3] undone') }])
  })
})

test('after a jump of the clock, only the Lease of a node without power is old', async () => {
  await inWorld(restartOf({}), async ({ api, clock }) => {
    const ageOf = async (name: string): Promise<number> => {
      const { spec } = await api.client().get(LEASES, { name, namespace: NODE_LEASE_NAMESPACE })
      return clock.now() - Date.parse(spec?.renewTime ?? '')
    }
    api.patch(NODES, { name: 'worker-2' }, { metadata: { annotations: { [NODE_ANNOTATIONS.power]: 'off' } } })
    await clock.skip(30_000)
    expect(await ageOf('worker-1')).toBeLessThan(10_000)
    expect(await ageOf('worker-2')).toBeGreaterThanOrEqual(30_000)
  })
})
