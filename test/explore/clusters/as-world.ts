/** Lets a generated cluster serve as the world in which a planted defect is searched for. */

import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import type { Exploration } from '../engine/model.ts'
import { requesting } from './full-nodes.ts'
import type { Verdict } from './observer.ts'
import { CLUSTER, inWorld, type MessyWorld, runScenario } from './run-scenario.ts'
import { type App, crowdedWorkers, generateScenario, restartOf } from './scenario.ts'

const deployment = (name: string, more: Partial<App>): App => ({ name, kind: 'Deployment', replicas: 1, ...more })

const NEVER_FITS = restartOf({
  degradesPods: {},
  apps: [deployment('web', { replicas: 5 }), deployment('huge', { pod: requesting('100') })],
})

/** The first drain finds the pod down after its first restart. Its successor waits for that node, and is not evicted again. */
const SECOND_CRASH = restartOf({
  apps: [
    deployment('flapping', {
      ...{ on: 1, isPinned: true, pod: { nodeSelector: { 'kubernetes.io/hostname': 'worker-1' } } },
      ...{ script: { 'crash-after': '90s' }, flaps: true },
    }),
  ],
})

/** Until the dead worker is replaced, the pod of the second one fits only in the place of those on the first. */
const CROWDED_BESIDE_DEAD = restartOf(
  { dead: 3, apps: crowdedWorkers('crowded', 'budgeted').slice(0, 2) },
  { operation: 'rotation-without-surge', maxUnavailable: 2 },
)

const WITH_DAEMON = restartOf({ apps: [{ name: 'agent', kind: 'DaemonSet', replicas: 0 }] }, { operation: 'rotation' })

async function rotateTwice({ api, operate, verdicts }: MessyWorld): Promise<Verdict[]> {
  await operate()
  const [workers] = api.get(MANAGED_CLUSTERS, CLUSTER).spec.nodeGroups
  api.patch(MANAGED_CLUSTERS, CLUSTER, { spec: { nodeGroups: [{ ...workers, settings: { image: 'v3' } }] } })
  await operate()
  return verdicts
}

/** The clusters that few seeds come close to. */
const BY_HAND: Readonly<Record<string, (trace: (line: string) => void) => Promise<Verdict[]>>> = {
  'with a pod that never fits': (trace) => runScenario(NEVER_FITS, trace),
  'with a pod that has just crashed again': (trace) => runScenario(SECOND_CRASH, trace),
  'that is crowded beside a dead node': (trace) => runScenario(CROWDED_BESIDE_DEAD, trace),
  'that is rotated twice': (trace) => inWorld(WITH_DAEMON, rotateTwice, trace),
}

/** Runs the cluster with this title, which is a seed, as in `cluster 38`, or a name from `BY_HAND`. It has a single course, which counts as one state. */
export async function exploreCluster(model: string): Promise<Exploration> {
  const startedAt = performance.now()
  const trace: string[] = []
  const note = (line: string): number => trace.push(line)
  const name = model.replace('cluster ', '')
  const verdicts = await (BY_HAND[name]?.(note) ?? runScenario(generateScenario(Number(name)), note))
  return {
    ...{ model, states: 1, transitions: trace.length, depth: trace.length, restingStates: 1, complete: true },
    violations: verdicts.map(({ kind, message }) => ({ rule: kind, message, trace })),
    converges: verdicts.length === 0,
    milliseconds: performance.now() - startedAt,
  }
}
