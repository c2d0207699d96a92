/** Runs the planners over the world. Each reconcile starts from the caches and is executed one guarded write at a time. */

import { planManagedCluster } from '../../../src/core/nodes/cluster/plan-managed-cluster.ts'
import { planNodeOperation } from '../../../src/core/nodes/cluster/plan-node-operation.ts'
import { Freshness, freshnessFor } from '../../../src/core/nodes/run/freshness.ts'
import type { NodeAction } from '../../../src/core/nodes/state/action.ts'
import { sameStatus } from '../../../src/core/status-equality.ts'
import { carryOut, writeOperation } from '../../simulate/nodes/effects.ts'
import { live, observeCluster, observeOperation, type Seen } from '../../simulate/nodes/observe.ts'
import { memberNamed } from '../../simulate/nodes/world.ts'
import { afterAction, withPods } from './pods.ts'
import { actOnService } from './service.ts'
import type { NodesPass, World } from './world.ts'

export function seenBy(world: World): Seen {
  const now = live(world)
  const { lag } = world.memory
  return lag === undefined ? now : { ...now, [lag.kind]: lag.seen[lag.kind] }
}

function beginOperation(world: World, name: string, seen = seenBy(world)): NodesPass | undefined {
  const observed = observeOperation(world, name, seen)
  if (observed === undefined) return undefined
  const { actions, status } = planNodeOperation(withPods(world, observed), world.now)
  const changed = !sameStatus(observed.operation.status ?? {}, status)
  return {
    operation: name,
    uid: observed.operation.metadata.uid ?? '',
    actions,
    ...(changed ? { status: { of: observed.operation, to: status } } : {}),
    next: 0,
    ...fresh(world),
  }
}

function beginScan(world: World, seen = seenBy(world)): NodesPass {
  const { actions } = planManagedCluster(observeCluster(world, seen), world.now)
  return { operation: undefined, uid: '', actions, next: 0, ...fresh(world) }
}

const fresh = (world: World): { freshIn?: World } => (world.memory.lag === undefined ? { freshIn: world } : {})

/** Returns every reconcile that could start now. A paused one is not started a second time. */
export function passesOf(world: World): NodesPass[] {
  const { suspended } = world.memory
  const seen = seenBy(world)
  const operations = seen.operations.flatMap(({ metadata }) => beginOperation(world, metadata.name ?? '', seen) ?? [])
  return [...operations, beginScan(world, seen)].filter(
    (pass) => suspended === undefined || pass.operation !== suspended.operation,
  )
}

export const writesOf = ({ actions, status }: NodesPass): number => actions.length + (status === undefined ? 0 : 1)

const FREE: ReadonlySet<NodeAction['kind']> = new Set(['AddFinalizer', 'RemoveFinalizer'])

/** Reports whether a fresh plan, made from the current state, has the same action. */
export function stillRight(world: World, pass: NodesPass, action: NodeAction): boolean {
  if (FREE.has(action.kind) || pass.freshIn === world) return true
  // As in the executor: not every action waits for a new list of the nodes.
  const listsNodes = freshnessFor(action, world.cluster) === Freshness.Everything
  const seen = listsNodes ? live(world) : { ...live(world), nodes: seenBy(world).nodes }
  const fresh =
    pass.operation === undefined ? beginScan(world, live(world)) : beginOperation(world, pass.operation, seen)
  return fresh?.actions.some((candidate) => sameStatus(candidate, action)) ?? false
}

/** Executes the writes before number `until`. `paused` is set if more remain. */
export function run(world: World, pass: NodesPass, until = writesOf(pass)): { world: World; paused?: NodesPass } {
  let state = world
  for (let at = pass.next; at < pass.actions.length; at += 1) {
    if (at >= until) return { world: state, paused: stoppedAt(pass, at) }
    const action = pass.actions[at]
    // Another write intervened, so the reconcile is planned again from the start.
    if (action === undefined || !stillRight(state, pass, action)) return { world: state }
    const done = carryOut(state, { operation: pass.operation ?? 'the scanner', uid: pass.uid }, action)
    state = withOwnWrite(state, actOnService(state, afterAction(state, done, action), action), action)
  }
  const { status } = pass
  if (status === undefined) return { world: state }
  if (until <= pass.actions.length) return { world: state, paused: stoppedAt(pass, pass.actions.length) }
  return { world: writeOperation(state, status.of, status.to) }
}

/** The operator sees its own write to a Node even while the watch lags. */
function withOwnWrite(before: World, after: World, action: NodeAction): World {
  const { lag } = after.memory
  if (lag?.kind !== 'nodes' || !('uid' in action) || before.members === after.members) return after
  const nodes = lag.seen.nodes.map((member) =>
    member.name === action.node ? (memberNamed(after, member.name) ?? member) : member,
  )
  return { ...after, memory: { ...after.memory, lag: { ...lag, seen: { ...lag.seen, nodes } } } }
}

function stoppedAt({ freshIn: _then, ...pass }: NodesPass, next: number): NodesPass {
  return { ...pass, next }
}

export function describe(pass: NodesPass): string {
  const what = pass.actions.slice(pass.next).map(labelOf)
  if (pass.status !== undefined) what.push(`status ${pass.status.to.phase}`)
  return `${pass.operation ?? 'scanner'}: ${what.join(', ') || 'nothing'}`
}

function labelOf(action: NodeAction): string {
  if (action.kind !== 'SetCluster') return 'node' in action ? `${action.kind} ${action.node}` : action.kind
  const { state, operation } = action.status
  if (operation === undefined) return `SetCluster ${state}, held by nobody`
  const nodes = (operation.batch?.nodes ?? []).map(({ name, failed, restoring, skipped }) =>
    [name, failed?.reason, restoring === true ? 'restoring' : undefined, skipped === undefined ? undefined : 'skipped']
      .filter((part) => part !== undefined)
      .join(' '),
  )
  const outcome = operation.outcome === undefined ? '' : ` ${operation.outcome.phase} (${operation.outcome.reason})`
  return `SetCluster ${state} ${operation.name} [${nodes.join('; ')}]${outcome}`
}
