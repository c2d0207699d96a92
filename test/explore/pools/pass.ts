/** One reconcile as a step of a world, with the writes at which it can be interrupted. */

import type { Note } from '../../../src/core/plan.ts'
import { isKubeError } from '../../../src/kube/errors.ts'
import { StatusPrunedError } from '../../../src/kube/pruned-status.ts'
import { controllerDeps } from './controller-deps.ts'
import { CONTROLLERS } from './controllers.ts'
import { reported } from './pruning.ts'
import { revisionInputs } from './revisions.ts'
import { type Interruption, type SentWrite, Session } from './session.ts'
import { blame, type ControllerName, type Objects, type Thing, viewed, type World } from './world.ts'

export interface Pass {
  readonly controller: ControllerName
  readonly name: string
  /** The world in which it began, and from which it is replayed. */
  readonly start: World
  readonly end: World
  readonly actions: readonly { readonly kind: string }[]
  readonly notes?: readonly Note[]
  readonly writes: readonly SentWrite[]
  readonly requeueAfterMs: number | undefined
}

export async function run(
  { controller, name, start }: Pick<Pass, 'controller' | 'name' | 'start'>,
  interruption: Interruption = {},
): Promise<Pass> {
  const session = new Session(start, interruption)
  const planned = await CONTROLLERS[controller](session, controllerDeps(session, name), name)
  session.checkpoint()
  try {
    await planned?.execute()
  } catch (error) {
    // A refusal of the API server ends the reconcile; anything else is a defect of the code or of this harness.
    if (error instanceof StatusPrunedError) session.world = reported(session.world)
    else if (!isKubeError(error)) throw error
  }
  const isPaused = start.pruning?.reported === true && interruption.resume === undefined
  session.world = blame(
    session.world,
    !isPaused || session.world.instances === start.instances,
    'Pruned: a member is changed under an outdated CRD',
  )
  const { actions = [], notes = [], requeueAfterMs } = planned?.plan ?? {}
  return { controller, name, start, end: session.world, actions, notes, writes: session.writes, requeueAfterMs }
}

export const subjectsOf = ({ pool, instances, leases }: Objects) =>
  [
    ['pool', pool === undefined ? [] : [pool]],
    ['lease', leases],
    ['instance', instances],
  ] as const

/** The reconcile of every object in the caches; a paused one is not started a second time. */
export async function passesOf(world: World): Promise<Pass[]> {
  const { suspended, gone } = world.memory
  const passes: Pass[] = []
  for (const [controller, objects] of subjectsOf(viewed(world))) {
    for (const object of objects) {
      const { name, uid } = object.metadata
      if (suspended?.pass.name === name || gone.includes(uid)) continue
      const inputs = [world.now, ...inputsOf(world, controller, uid)]
      const pass = knownIdle(world, object, inputs) ?? (await untilFirstWrite(world, controller, name))
      if (pass.end === world && pass.writes.length === 0)
        idle.set(object, { inputs, wait: pass.requeueAfterMs, controller })
      passes.push(pass)
    }
  }
  return passes
}

const MAX_BACKEND_CALLS = 6

/** A reconcile that only called the backend (probe, ensure, destroy) is followed by the next at once, as in the operator. */
async function untilFirstWrite(start: World, controller: ControllerName, name: string): Promise<Pass> {
  let pass = await run({ controller, name, start })
  for (let count = 0; count < MAX_BACKEND_CALLS && pass.actions.length > 0 && pass.writes.length === 0; count += 1)
    pass = await run({ controller, name, start: pass.end })
  return pass
}

/** Most steps change one object, and a no-op reconcile stays a no-op while its inputs are the same. */
const idle = new WeakMap<Thing, { inputs: readonly unknown[]; wait: number | undefined; controller: ControllerName }>()

/** What a reconcile reads besides its object and the time. */
export function inputsOf(world: World, controller: ControllerName, uid: string): unknown[] {
  const { pool, instances, leases, memory } = world
  const common = [leases, memory.lag, world.pruning, world.shared]
  if (controller === 'pool') return [...common, instances, memory.expected, world.templates]
  if (controller === 'lease') return [...common, instances, pool, memory.probes, world.tokens]
  const { currentSpecHash, workingSpecHash, excusedWorkloads, observedGeneration } = pool?.status ?? {}
  const proof = [
    currentSpecHash,
    workingSpecHash,
    excusedWorkloads?.join(),
    observedGeneration,
    world.templates,
    ...revisionInputs(pool),
  ]
  return [...common, pool?.spec, ...proof, memory.evidence.get(uid), world.kubeconfigs.includes(uid)]
}

function knownIdle(world: World, object: Thing, inputs: readonly unknown[]): Pass | undefined {
  const known = idle.get(object)
  if (known === undefined || inputs.some((input, at) => input !== known.inputs[at])) return undefined
  const { controller, wait: requeueAfterMs } = known
  return { controller, name: object.metadata.name, start: world, end: world, actions: [], writes: [], requeueAfterMs }
}

export const describe = ({ controller, name, writes }: Pass, from = 0): string =>
  `${controller} pass of ${name}: ${
    writes
      .slice(from)
      .map(({ label }) => label)
      .join(', ') || 'no writes'
  }`
