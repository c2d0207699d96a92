/** Small worlds in which a cluster is scaled or upgraded, and the end that each must reach from every state. */

import { isHeld } from '../../../src/core/nodes/state/node-progress.ts'
import { hasEnded } from '../../../src/core/nodes/state/operation.ts'
import { T0 } from '../../support/fixtures/builders.ts'
import { aManagedCluster, aMember, aNodeOperation } from '../../support/fixtures/node-builders.ts'
import type { Model } from '../engine/model.ts'
import { HOOKS } from './hooks.ts'
import { steps } from './steps.ts'
import { type Config, NEW, NO_MEMORY, OLD, type World } from './world.ts'

const members = ['w1', 'w2', 'w3']
const down = { members, operation: { type: 'Scale', size: 1 } } as const
const up = { members: ['w1'], operation: { type: 'Scale', size: 3 } } as const
const upgrade = { type: 'Upgrade', version: NEW } as const

export const SCALE_UPGRADE_WORLDS: readonly Config[] = [
  { name: 'scale-down', ...down, faults: ['crash', 'block', 'cancel'] },
  { name: 'scale-down-refused', ...down, cordoned: 'w3', faults: ['crash', 'refuse', 'uncordon'] },
  { name: 'scale-down-group', ...down, scalingGroup: true, faults: ['outage', 'notReady'] },
  { name: 'scale-up', ...up, faults: ['outage', 'refuse', 'cancel'] },
  { name: 'scale-up-group', ...up, scalingGroup: true, faults: ['crash', 'refuse', 'cancel'] },
  { name: 'upgrade-control', members: ['c1', 'c2', 'c3', 'w1', 'w2'], operation: upgrade, faults: ['crash', 'refuse'] },
  { name: 'upgrade-not-ready', members, cordoned: 'w2', operation: upgrade, faults: ['crash', 'notReady', 'cancel'] },
  { name: 'upgrade-two-at-once', members, operation: { ...upgrade, maxUnavailable: 2 }, faults: ['crash', 'block'] },
  {
    name: 'upgrade-outage',
    members: ['c1', 'w1', 'w2'],
    operation: { ...upgrade, allowApiDowntime: true },
    faults: ['outage', 'uncordon'],
  },
  {
    name: 'upgrade-hooks',
    members: ['c1', 'w1', 'w2'],
    hooks: true,
    operation: { ...upgrade, allowApiDowntime: true },
    faults: ['crash', 'hookFails', 'refuse'],
  },
  {
    name: 'upgrade-hooks-cancelled',
    members: ['w1', 'w2'],
    hooks: true,
    operation: upgrade,
    faults: ['cancel', 'outage', 'hookFails'],
  },
  { name: 'scale-down-hooks', ...down, hooks: true, faults: ['hookFails', 'cancel'] },
]

const initial = (config: Config): World => ({
  config,
  now: T0,
  cluster: aManagedCluster({ order: ['worker', 'control'], ...(config.hooks && { hooks: HOOKS }) }),
  operation: aNodeOperation(config.operation),
  members: config.members.map((name) => ({
    ...aMember(name, { node: { kubeletVersion: OLD, cordon: name === config.cordoned ? 'foreign' : 'none' } }),
    pods: 'some',
  })),
  groupSize: config.members.length,
  clusterVersion: OLD,
  jobs: [],
  touched: [],
  memory: NO_MEMORY,
  faults: config.faults,
  violations: [],
})

function encode({ cluster: { status = {} }, operation, config: _fixed, ...rest }: World): string {
  const parts = [
    status.state,
    status.operation,
    status.upgrade,
    status.owedHooks,
    operation.spec.cancel,
    operation.status?.phase,
    rest,
  ]
  return JSON.stringify(parts, (key, value) => (key === 'message' ? undefined : value))
}

function match(world: World): 'yes' | { missing: string } {
  const { operation, cluster, config } = world
  const { size, version } = operation.spec
  const hasSucceeded = operation.status?.phase === 'Succeeded'
  const hadCause = config.faults.some((fault) => fault !== 'crash' && !world.faults.includes(fault))
  const goals = {
    'the end': hasEnded(operation) && cluster.status?.operation === undefined && cluster.status?.state === 'Running',
    'every node in service': world.members.every(({ machine, node }) => machine && node?.ready && !isHeld(node)),
    success: hasSucceeded || (version === undefined && hadCause),
    'the size': !hasSucceeded || world.members.length === (size ?? config.members.length),
    'a scaling group at rest': !config.scalingGroup || world.groupSize === world.members.length,
    'the version': version === undefined || world.members.every(({ node }) => node?.kubeletVersion === NEW),
  }
  const missing = Object.entries(goals).find(([, holds]) => !holds)?.[0]
  return missing === undefined ? 'yes' : { missing }
}

export const scaleUpgradeModel = (config: Config): Model<World> => ({
  name: config.name,
  initial: () => initial(config),
  steps,
  encode,
  violations: ({ violations }) => violations,
  match,
  atRest: ({ cluster }) => (cluster.status?.upgrade === undefined ? [] : ['D10: the target is still recorded']),
  // A Scale that did not succeed may end at any size in between.
  ending: (world) =>
    world.operation.status?.phase === 'Succeeded'
      ? { desired: 'done', end: `${world.members.length} nodes` }
      : { desired: 'given up', end: '' },
})
