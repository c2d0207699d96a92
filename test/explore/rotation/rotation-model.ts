/**
 * A rotation as a model for the explorer. Every write of the planner is a step of its own. When nothing moves, time passes; when
 * that changes nothing either, a person repairs the faults, deletes the freezes and, if necessary, starts another rotation.
 */

import type { NodeOperationSpec } from '../../../src/api/v1alpha1/node-operation.ts'
import type { NodeOperationPlan } from '../../../src/core/nodes/cluster/plan-node-operation.ts'
import { planNodeOperation } from '../../../src/core/nodes/cluster/plan-node-operation.ts'
import type { NodeAction } from '../../../src/core/nodes/state/action.ts'
import { isProviderAction } from '../../../src/core/nodes/state/action.ts'
import { lockOf } from '../../../src/core/nodes/state/held-cluster.ts'
import { hasEnded } from '../../../src/core/nodes/state/operation.ts'
import type { Model, Step } from '../engine/model.ts'
import { afterCrash, afterTick, encodeService, mended } from '../services/service.ts'
import { callCloud, failRequest, launch } from './effects.ts'
import { observeWithPods, schedulerMoves, withoutNeeds } from './pods.ts'
import { applyWithService, serviceDisturbances, workloadMoves } from './service.ts'
import type { Disturbance, Fault, Host, Move, RotationConfig, RotationWorld } from './world.ts'
import {
  aNode,
  changeHost,
  demand,
  groupsFor,
  initialWorld,
  isLive,
  isOver,
  rotationFor,
  TICK_MS,
  typeOf,
  works,
} from './world.ts'

/** Fields to ignore: wording, counters, and values derived from the configuration. */
const IGNORED = new Set([
  'message',
  'done',
  'batches',
  'resumes',
  'lastBatchAt',
  'lastOperation',
  'lastError',
  'capacity',
  'surplus',
  'seconds',
  'recoveredAt',
])
const encoded = new WeakMap<RotationWorld, string>()

function encode(world: RotationWorld): string {
  const {
    config: _fixed,
    now,
    service,
    cluster,
    operation: { metadata, spec, status },
    ...rest
  } = world
  const state = [
    rest,
    encodeService(service),
    cluster.status,
    targetOf(world),
    metadata.labels,
    spec.cancel,
    spec.supersededBy,
    status?.phase,
  ]
  const text =
    encoded.get(world) ??
    JSON.stringify(state, (key, value) => {
      if (IGNORED.has(key) || value === false) return undefined
      return typeof value === 'string' && value.endsWith('Z') ? Math.sign(Date.parse(value) - now) : value
    })
  encoded.set(world, text)
  return text
}

const targetOf = ({ cluster }: RotationWorld) => cluster.spec.nodeGroups[0]?.settings.image
const tick = (world: RotationWorld): RotationWorld => ({
  ...world,
  now: world.now + TICK_MS,
  service: world.service && afterTick(world.service),
})
const reborn = (world: RotationWorld): RotationWorld => ({
  ...world,
  failures: {},
  service: world.service && afterCrash(world.service),
})
const labelOf = (action: NodeAction): string => ('node' in action ? `${action.kind} ${action.node}` : action.kind)

function operatorMoves(world: RotationWorld, { actions, status }: NodeOperationPlan): Move[] {
  const thaws = world.operation.status?.phase === 'Frozen' && status.phase === 'Running'
  const shown = {
    ...demand(world, !thaws || world.freezes.length === 0, 'L13: the phase flaps while frozen'),
    operation: { ...world.operation, status },
  }
  if (isOver(world))
    return world.operation.spec.supersededBy
      ? [['the rollback starts', { ...world, operation: rotationFor(world.config, 'rollback') }]]
      : []
  if (actions.length === 0) return [[`${status.phase}: ${status.message}`, shown]]
  return actions.map((action) => [`${labelOf(action)} (${status.message})`, applyWithService(shown, action)])
}

function* cloudMoves(world: RotationWorld): Generator<Move> {
  const { config, hosts, group, faults, late } = world
  const type = typeOf(config)
  const isFull = faults.includes('noCapacity')
  for (const { name, state, node, etcd, broken } of hosts) {
    const move = (what: string, change: Partial<Host>): Move => [`${name} ${what}`, changeHost(world, name, change)]
    if (state === 'Terminating') yield move('is gone', { state: 'Gone', node: node && { ...node, ready: false } })
    if (state === 'Running' && etcd === 'learner') yield move('votes', { etcd: 'voter' })
    if (state !== 'Creating') continue
    if (isFull && !config.scalingGroup) yield move('finds no capacity', { state: 'Error' })
    else if (broken) yield move('boots and never joins', { state: 'Running' })
    else
      yield move('joins', {
        state: 'Running',
        node: type === 'etcd' ? undefined : aNode(config, name),
        etcd: type === 'worker' ? undefined : 'learner',
      })
  }
  if (late !== undefined) yield [`the late ${labelOf(late)} takes effect`, callCloud(world, late)]
  if (config.scalingGroup && !isFull && hosts.filter(isLive).length < group.size) {
    const launched = group.launched + 1
    yield [
      `the group launches s${launched}`,
      launch({ ...world, group: { ...group, launched } }, `s${launched}`, 'a', group.image),
    ]
  }
}

function repair(world: RotationWorld): Move {
  const { operation, hosts, faults, config } = world
  const isBlind = faults.includes('apiDown')
  const rules: [unknown, string][] = [
    [
      isOver(world) || isBlind || !(operation.spec.cancel || operation.spec.supersededBy),
      'L2: a cancelled operation does not end',
    ],
    [
      isOver(world) || operation.status?.phase === 'Frozen' || lockOf(world.cluster)?.outcome,
      'L13: stuck without being frozen',
    ],
    [
      isBlind || !hosts.some((host) => works(host) && host.node?.cordon === 'ours'),
      'N4: a node stays cordoned while frozen',
    ],
  ]
  const checked = rules.reduce((next, [holds, violation]) => demand(next, holds, violation), world)
  const isDue = isOver(world) && missing(world) !== undefined
  const honest = demand(
    checked,
    !isDue || operation.status?.phase !== 'Succeeded' || world.troubled,
    `L8: Succeeded, but ${missing(world)}`,
  )
  const next = isDue ? rotationFor(config, `${operation.metadata.name}+`) : operation
  return [
    'somebody repairs and unfreezes',
    {
      ...honest,
      apps: withoutNeeds(world),
      service: world.service && mended(world.service),
      faults: [],
      freezes: [],
      troubled: false,
      operation: next,
    },
  ]
}

/** A soak is far shorter than a tick, so it ends while the clock stands still. */
function endOfSoak(world: RotationWorld): Move | undefined {
  const { cluster, now } = world
  const lock = lockOf(cluster)
  if (lock?.soakUntil === undefined || Date.parse(lock.soakUntil) <= now) return undefined
  const operation = { ...lock, soakUntil: new Date(now).toISOString() }
  return ['the soak ends', { ...world, cluster: { ...cluster, status: { ...cluster.status, operation } } }]
}

function fairMoves(world: RotationWorld, plan: NodeOperationPlan): Move[] {
  const changes = ([, next]: Move): boolean => encode(next) !== encode(world)
  const moves = [
    ...operatorMoves(world, plan),
    ...cloudMoves(world),
    ...schedulerMoves(world),
    ...workloadMoves(world),
  ].filter(changes)
  if (moves.length > 0) return moves
  const later: Move = endOfSoak(world) ?? ['nodeTimeout passes', tick(world)]
  return [changes(later) ? later : repair(world)]
}

function disturb(world: RotationWorld, what: Disturbance, { actions }: NodeOperationPlan): Move[] {
  const { operation, cluster, config } = world
  const withSpec = (change: Partial<NodeOperationSpec>) => ({
    ...world,
    operation: { ...operation, spec: { ...operation.spec, ...change } },
  })
  const special: Partial<Record<Disturbance, () => Move[]>> = {
    crash: () =>
      actions.map((action) => [`the operator dies after ${labelOf(action)}`, reborn(applyWithService(world, action))]),
    timeout: () =>
      actions.filter(isProviderAction).map((action) => [
        `${labelOf(action)} times out`,
        {
          ...failRequest(world, action, 'Transient'),
          late: action.kind === 'TerminateMachine' ? action : world.late,
        },
      ]),
    freeze: () => [['freeze', { ...world, freezes: [...world.freezes, 'requested'] }]],
    hastyUnfreeze: () => (world.freezes.length === 0 ? [] : [['unfreeze without a repair', { ...world, freezes: [] }]]),
    cancel: () => [['cancel', withSpec({ cancel: true })]],
    supersede: () => [
      [
        'roll back to v1',
        {
          ...withSpec({ supersededBy: 'rollback' }),
          cluster: { ...cluster, spec: { ...cluster.spec, nodeGroups: groupsFor(config, 'v1') } },
        },
      ],
    ],
    slow: () => [['nodeTimeout passes early', { ...tick(world), troubled: true }]],
    // A machine that disappears before the rotation has labelled its Node is indistinguishable from one that the provider never had.
    kill: () =>
      world.hosts
        .filter((host) => isLive(host) && host.node?.labels && !lockOf(cluster)?.outcome)
        .map(({ name }) => [`somebody terminates ${name}`, changeHost(world, name, { state: 'Terminating' })]),
  }
  return special[what]?.() ?? [[what, { ...world, troubled: true, faults: [...world.faults, what as Fault] }]]
}

function* steps(world: RotationWorld): Generator<Step<RotationWorld>> {
  const plan = planNodeOperation(observeWithPods(world), world.now)
  for (const [label, next] of fairMoves(world, plan)) yield { label, next, fair: true }
  for (const [label, next] of serviceDisturbances(world)) yield { label, next, fair: false }
  if (hasEnded(world.operation)) return
  for (const [index, what] of world.disturbances.entries()) {
    const spent = { ...world, disturbances: world.disturbances.toSpliced(index, 1) }
    for (const [label, next] of disturb(spent, what, plan)) yield { label, next, fair: false }
  }
}

/** What the group launches after somebody else's termination cannot be told from an autoscaler's machine, so it stays and is named. */
const namesExtraMachine = ({ config, operation }: RotationWorld): boolean =>
  Boolean(config.disturbances?.includes('kill') && operation.status?.message?.includes('cannot tell its own machines'))

function missing(world: RotationWorld): string | undefined {
  const { config, hosts, group, cluster } = world
  if (!isOver(world)) return `the operation is ${world.operation.status?.phase}`
  const wrong = hosts.find((host) => !works(host) || host.image !== targetOf(world))
  if (wrong !== undefined) return `${wrong.name} is ${wrong.state} with image ${wrong.image}`
  if (namesExtraMachine(world) && hosts.length === config.size + 1 && group.size === hosts.length) return undefined
  if (hosts.length !== config.size || group.size !== config.size)
    return `the group has ${hosts.length} machines and size ${group.size}`
  if (!config.scalingGroup && hosts.filter(({ zone }) => zone === 'a').length !== Math.ceil(config.size / 2))
    return 'the zones are out of balance'
  return (cluster.status?.replacements ?? cluster.status?.surges) && 'the ledger is not empty'
}

export const rotationModel = (config: RotationConfig): Model<RotationWorld> => ({
  name: config.name,
  initial: () => initialWorld(config),
  steps,
  encode,
  violations: ({ violations }) => violations,
  match(world) {
    const what = missing(world)
    return what === undefined ? 'yes' : { missing: what }
  },
  atRest: ({ hosts }) => hosts.flatMap(({ name, node }) => (node?.taints?.length ? `N4: ${name} stays tainted` : [])),
  ending: (world) => ({
    desired: `${targetOf(world)}${namesExtraMachine(world) ? ' and a named machine' : ''}`,
    end: world.hosts.map(({ image, node }) => `${image} ${node?.cordon}`).join(),
  }),
})
