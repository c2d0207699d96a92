/** Lets a generated cluster serve as the world in which a planted defect is searched for. */

import type { Exploration } from '../engine/model.ts'
import { requesting } from './full-nodes.ts'
import { runScenario } from './run-scenario.ts'
import { type App, generateScenario, restartOf, type Scenario } from './scenario.ts'

const web: App = { name: 'web', kind: 'Deployment', replicas: 5 }

/** The clusters that few seeds come close to. */
const BY_HAND: Readonly<Record<string, Scenario>> = {
  'with a pod that never fits': restartOf({
    degradesPods: {},
    apps: [web, { name: 'huge', kind: 'Deployment', replicas: 1, pod: requesting('100') }],
  }),
}

/** Runs the cluster with this title, which is a seed, as in `cluster 38`, or a name from `BY_HAND`. It has a single course, which counts as one state. */
export async function exploreCluster(model: string): Promise<Exploration> {
  const startedAt = performance.now()
  const trace: string[] = []
  const name = model.replace('cluster ', '')
  const verdicts = await runScenario(BY_HAND[name] ?? generateScenario(Number(name)), (line) => trace.push(line))
  return {
    ...{ model, states: 1, transitions: trace.length, depth: trace.length, restingStates: 1, complete: true },
    violations: verdicts.map(({ kind, message }) => ({ rule: kind, message, trace })),
    converges: verdicts.length === 0,
    milliseconds: performance.now() - startedAt,
  }
}
