import { expect, test } from 'vitest'
import { LEASES, NODE_LEASE_NAMESPACE } from '../../../src/api/builtin/coordination.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { inWorld, runScenario } from '../../explore/clusters/run-scenario.ts'
import { generateScenario, restartOf } from '../../explore/clusters/scenario.ts'

const SEEDS = 12
/** A trial pod takes the place of a pod of higher priority, whose successor preempts it while its sibling is about to be evicted. */
const PREEMPTED_TRIAL_POD = 271076069

/** `npm run explore -- clusters --seed N --seeds 1` shrinks a failure, and `--trace` shows it. */
test.for([...Array.from({ length: SEEDS }, (_, index) => index + 1), PREEMPTED_TRIAL_POD])(
  'the cluster of seed %i gets no verdict',
  async (seed) => {
    expect(await runScenario(generateScenario(seed))).toEqual([])
  },
)

/** Between them, these have each kind of command, a bad pool, kills, and a volume that appears during the run. */
test.for([28, 32, 224, 236, 240])('the retirement of seed %i gets no verdict', async (seed) => {
  const scenario = generateScenario(seed)
  expect([scenario.operation, await runScenario(scenario)]).toEqual(['retirement', []])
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
