/** Connects a workload to a rotation. Worlds without a `service` are left as they are. */
import type { NodeAction } from '../../../src/core/nodes/state/action.ts'
import { asRetry, effectOnService } from '../services/rules.ts'
import { serviceChanges, serviceMoves, type Worker } from '../services/service.ts'
import { applyWithPods, observeWithPods } from './pods.ts'
import { isOver, type Move, type RotationWorld, rotationFor, works } from './world.ts'

const workersOf = ({ hosts }: RotationWorld): Worker[] =>
  hosts.flatMap((host) => {
    const { name, node, image } = host
    const up = works(host)
    return node ? { name, ready: up, up, cordoned: node.cordon !== 'none', outdated: up && image === 'v1' } : []
  })

export const workloadMoves = (world: RotationWorld): Move[] =>
  world.service === undefined
    ? []
    : serviceMoves(world.service, workersOf(world)).map(([label, service]) => [label, { ...world, service }])

/** A retry takes the place of a frozen rotation, which somebody cancels without repairing anything. */
export function* serviceDisturbances(world: RotationWorld): Generator<Move> {
  const { service, operation, config } = world
  if (service === undefined) return
  for (const [label, next] of serviceChanges(service)) yield [label, { ...world, service: next }]
  const [retry] = service.retries ?? []
  if (retry === undefined || !world.troubled) return
  if (operation.status?.phase === 'Frozen')
    yield ['cancel', { ...world, operation: { ...operation, spec: { ...operation.spec, cancel: true } } }]
  if (!isOver(world)) return
  const next = asRetry(service, rotationFor(config, `${operation.metadata.name}+`))
  yield [`${retry} retry`, { ...world, ...next, freezes: [] }]
}

export function applyWithService(world: RotationWorld, action: NodeAction): RotationWorld {
  const after = applyWithPods(world, action)
  const lock = world.cluster.status?.operation
  if (world.service === undefined || lock === undefined) return after
  const observe = () => observeWithPods(world)
  const scene = { ...world, service: world.service, workers: workersOf(world), lock, observe }
  const { service, violations } = effectOnService(scene, action)
  return { ...after, service, violations: [...after.violations, ...violations] }
}
