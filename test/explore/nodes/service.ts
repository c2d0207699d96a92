/** Connects a workload to a rollout in place. Worlds without a `service` are left as they are. */
import type { NodeAction } from '../../../src/core/nodes/state/action.ts'
import { observeOperation } from '../../simulate/nodes/observe.ts'
import { serves } from '../../simulate/nodes/world.ts'
import type { Step } from '../engine/model.ts'
import { asRetry, effectOnService } from '../services/rules.ts'
import { serviceChanges, serviceMoves, type Worker } from '../services/service.ts'
import { withPods } from './pods.ts'
import { newOperation } from './start.ts'
import type { World } from './world.ts'

const workersOf = ({ members }: World): Worker[] =>
  members
    .filter(({ type }) => type === 'worker')
    .map((member) => ({
      name: member.name,
      ready: member.node!.ready,
      cordoned: member.node!.cordon !== undefined,
      up: serves(member),
      outdated: member.machine.boot === 1,
    }))

export function* serviceSteps(world: World): Generator<Step<World>> {
  if (world.service === undefined) return
  for (const [label, service] of serviceMoves(world.service, workersOf(world)))
    yield { label, fair: true, next: { ...world, service } }
}

export function* serviceDisturbances(world: World): Generator<Step<World>> {
  if (world.service === undefined) return
  for (const [label, service] of serviceChanges(world.service))
    yield { label, fair: false, next: { ...world, service } }
  const [retry] = world.service.retries ?? []
  if (retry === undefined || world.operations.some(({ metadata, status }) => !status || metadata.finalizers?.length))
    return
  const next = newOperation(world)
  const { service, operation } = asRetry(world.service, next.operations.at(-1)!)
  yield {
    label: `${retry} retry`,
    fair: false,
    next: { ...next, service, operations: [...world.operations, operation] },
  }
}

export function actOnService(before: World, after: World, action: NodeAction): World {
  const lock = before.cluster.status?.operation
  if (before.service === undefined || lock === undefined) return after
  const scene = {
    service: before.service,
    workers: workersOf(before),
    lock,
    operation: before.operations.find(({ metadata }) => metadata.uid === lock.uid)!,
    now: before.now,
    observe: () => withPods(before, observeOperation(before, lock.name)!),
  }
  const { service, violations } = effectOnService(scene, action)
  return { ...after, service, violations: [...after.violations, ...violations] }
}
