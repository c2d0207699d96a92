/** The pool world as a model for the explorer. */

import { aPool } from '../../support/fixtures/builders.ts'
import type { WaitingModel } from '../engine/model.ts'
import { cleanupViolations } from './cleanup.ts'
import type { WorldConfig } from './config.ts'
import { EDITS, editPool } from './disturbances.ts'
import { encode } from './encode.ts'
import { stateViolations } from './invariants.ts'
import { atRest, ending, match } from './match.ts'
import { steps } from './steps.ts'
import { type Budget, EMPTY_MEMORY, START, sharedConfig, type World } from './world.ts'
import { FAILURE_THRESHOLD } from './writes.ts'

const NOTHING: Budget = {
  claims: 0,
  releases: 0,
  edits: 0,
  commands: 0,
  crashes: 0,
  lostAnswers: 0,
  pauses: 0,
  lags: 0,
  failures: 0,
  sickness: 0,
  deletes: 0,
  hands: 0,
  downgrades: 0,
  requests: 0,
  slow: 0,
}

export function poolModel(config: WorldConfig): WaitingModel<World> {
  return {
    name: config.name,
    initial: () => initial(config),
    steps,
    encode,
    violations: violationsOf,
    match,
    atRest,
    ending,
  }
}

export const violationsOf = (world: World): string[] => [
  ...world.violations,
  ...stateViolations(world),
  ...cleanupViolations(world),
]

export function newWorld(config: WorldConfig): World {
  const pool = aPool({
    cluster: { version: 'v1', servers: 1, serverArgs: [] },
    healthCheck: { intervalSeconds: 30, failureThreshold: FAILURE_THRESHOLD },
    ...(config.shared && { bootstraps: [{ name: 'shared', params: {}, everyMember: false }] }),
    ...config.spec,
  })
  return {
    config,
    now: START,
    serial: 1,
    pool: { ...pool, metadata: { ...pool.metadata, resourceVersion: '1', finalizers: [] } },
    instances: [],
    leases: [],
    clusters: new Map(),
    kubeconfigs: [],
    tokens: [],
    templates: [],
    ...(config.shared && { shared: sharedConfig('') }),
    memory: EMPTY_MEMORY,
    budget: NOTHING,
    used: [],
    violations: [],
  }
}

async function initial(config: WorldConfig): Promise<World> {
  const world = newWorld(config)
  const filled = config.filled === false ? world : await undisturbed(world)
  const edit = config.rolledOut && EDITS[config.rolledOut]
  const ready = edit ? await undisturbed(editPool(filled, edit(filled.pool!.spec))) : filled
  return { ...ready, budget: { ...NOTHING, ...config.budget } }
}

/** Fair steps until nothing changes any more. */
export async function undisturbed(
  world: World,
  onStep: (label: string, world: World) => void = () => undefined,
): Promise<World> {
  let state = world
  for (let count = 0; count < 1_000; count += 1) {
    const step = (await steps(state)).find(({ fair, next }) => fair && encode(next) !== encode(state))
    if (step === undefined) return state
    state = step.next
    onStep(step.label, state)
  }
  throw new Error('the world does not come to rest')
}
