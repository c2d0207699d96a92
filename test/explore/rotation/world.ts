/** One node group under rotation: the true state of its machines, and what the planner observes. */

import { formatTimestamp } from '../../../src/api/timestamp.ts'
import type { ManagedCluster, ManagedClusterInput } from '../../../src/api/v1alpha1/managed-cluster.ts'
import type { NodeGroup, NodeType } from '../../../src/api/v1alpha1/node-group.ts'
import type { NodeOperation, NodeOperationInput } from '../../../src/api/v1alpha1/node-operation.ts'
import { omitUndefined } from '../../../src/base/omit-undefined.ts'
import type { ClusterNode, DrainFacts, NodeFacts, NodesObserved } from '../../../src/core/nodes/model.ts'
import type { MachineFailure, MachineState } from '../../../src/core/nodes/provider-facts.ts'
import type { MachineAction } from '../../../src/core/nodes/state/action.ts'
import { lockOf } from '../../../src/core/nodes/state/held-cluster.ts'
import { hasEnded } from '../../../src/core/nodes/state/operation.ts'
import { type App, NO_GUARDS } from '../../simulate/nodes/apps.ts'
import { T0 } from '../../support/fixtures/builders.ts'
import { aManagedCluster, aNodeOperation, CAN_RESTART } from '../../support/fixtures/node-builders.ts'
import { newService, type Service, type ServiceConfig } from '../services/service.ts'

export type Fault =
  | 'noCapacity'
  | 'badImage'
  | 'ignoresImage'
  | 'unhealthy'
  | 'drainBlocked'
  | 'refusesTerminate'
  | 'providerDown'
  | 'apiDown'
  | 'takesNoPods'
  | 'smallMachines'
  | 'idleVolume'
export type Disturbance =
  Fault | 'crash' | 'freeze' | 'cancel' | 'supersede' | 'kill' | 'slow' | 'timeout' | 'hastyUnfreeze'

export interface RotationConfig {
  readonly name: string
  readonly size: number
  /** Default: worker. */
  readonly type?: NodeType
  readonly scalingGroup?: boolean
  readonly operation?: Partial<NodeOperationInput['spec']>
  readonly spec?: Partial<ManagedClusterInput['spec']>
  readonly ownNode?: string
  /** Each app starts on its home node. Setting this field, even to an empty list, enables `pods.ts`. */
  readonly apps?: readonly App[]
  /** A workload, whose pods the real drain evicts. It needs `apps: []`. */
  readonly service?: ServiceConfig
  /** Nodes that have long been NotReady. */
  readonly dead?: readonly string[]
  /** Present from the start. */
  readonly faults?: readonly Fault[]
  /** Each may happen once, at any point. */
  readonly disturbances?: readonly Disturbance[]
}

export interface Host {
  readonly name: string
  readonly zone: string
  readonly image: string
  readonly createdAt: string
  readonly state: MachineState | 'Gone'
  readonly node?: NodeFacts | undefined
  readonly etcd?: 'learner' | 'voter' | undefined
  readonly drained?: boolean
  /** The machine will never join the cluster. */
  readonly broken?: boolean
}

export interface RotationWorld {
  readonly config: RotationConfig
  readonly now: number
  readonly cluster: ManagedCluster
  readonly operation: NodeOperation
  readonly hosts: readonly Host[]
  readonly apps?: readonly App[] | undefined
  readonly service?: Service | undefined
  readonly group: { readonly size: number; readonly image: string; readonly launched: number }
  readonly freezes: readonly string[]
  /** The operator's memory of failed requests. */
  readonly failures: Readonly<Record<string, MachineFailure>>
  /** A termination that timed out and will still take effect. */
  readonly late?: MachineAction | undefined
  readonly faults: readonly Fault[]
  readonly disturbances: readonly Disturbance[]
  /** Something that justifies a freeze has happened since the last repair. */
  readonly troubled: boolean
  readonly violations: readonly string[]
}

export type Move = readonly [label: string, next: RotationWorld]

export const TICK_MS = 1_800_000

const LONG_DEAD = [{ type: 'Ready', status: 'Unknown', lastTransitionTime: formatTimestamp(T0 - TICK_MS) }]

export const aNode = ({ apps, dead }: RotationConfig, name: string): NodeFacts => ({
  name,
  uid: name,
  resourceVersion: '',
  ready: true,
  bootId: 'b',
  cordon: 'none',
  ...(apps && { guards: NO_GUARDS }),
  ...(dead?.includes(name) && { ready: false, conditions: LONG_DEAD }),
})

export const typeOf = ({ type = 'worker' }: RotationConfig): NodeType => type

export const groupsFor = (config: RotationConfig, image: string): NodeGroup[] => [
  { name: 'g', type: typeOf(config), selector: {}, maxUnavailable: 1, settings: { image } },
]

export const rotationFor = (config: RotationConfig, name: string): NodeOperation =>
  aNodeOperation({ strategy: 'Replace', ...config.operation }, { metadata: { name, uid: name } })

export function initialWorld(config: RotationConfig): RotationWorld {
  const { size, faults = [], disturbances = [] } = config
  const hosts = Array.from(
    { length: size },
    (_, index): Host => ({
      name: `n${index + 1}`,
      zone: index < size / 2 ? 'a' : 'b',
      image: 'v1',
      createdAt: formatTimestamp(T0 - TICK_MS),
      state: 'Running',
      node: typeOf(config) === 'etcd' ? undefined : aNode(config, `n${index + 1}`),
      etcd: typeOf(config) === 'worker' ? undefined : 'voter',
    }),
  )
  const healthChecks = [{ name: 'stats', type: 'controlPlane' as const }]
  const cluster = aManagedCluster({ nodeGroups: groupsFor(config, 'v2'), healthChecks, ...config.spec })
  const group = { size, image: 'v1', launched: 0 }
  const operation = rotationFor(config, 'first')
  return {
    config,
    now: T0,
    cluster,
    operation,
    hosts,
    apps: config.apps?.map((app) => ({ ...app, node: app.home })),
    service: config.service && newService(config.service, 'n'),
    group,
    freezes: [],
    failures: {},
    faults,
    disturbances,
    troubled:
      faults.length > 0 ||
      config.service?.trouble !== undefined ||
      (config.service?.broken !== undefined && config.service.kind !== 'DaemonSet') ||
      (config.apps ?? []).some(({ need = 'large' }) => need !== 'large'),
    violations: [],
  }
}

export const isOver = ({ operation, cluster }: RotationWorld): boolean =>
  hasEnded(operation) && lockOf(cluster) === undefined

export const isLive = ({ state }: Host): boolean => state !== 'Gone' && state !== 'Terminating'

export const works = (host: Host): boolean =>
  host.state === 'Running' && (host.etcd === undefined ? host.node?.ready === true : host.etcd === 'voter')

export function changeHost(world: RotationWorld, name: string, change: Partial<Host>): RotationWorld {
  const hosts = world.hosts.map((host) => (host.name === name ? { ...host, ...change } : host))
  return { ...world, hosts: hosts.filter(({ state, node, etcd }) => state !== 'Gone' || node || etcd) }
}

export const demand = (world: RotationWorld, holds: unknown, violation: string): RotationWorld =>
  holds ? world : { ...world, violations: [...world.violations, violation] }

const NO_CAPACITY = { code: 'InsufficientCapacity', message: 'the zone is full' }

export function observeRotation(world: RotationWorld): NodesObserved {
  const { config, cluster, operation, hosts, group, faults } = world
  const machinesKnown = !faults.includes('providerDown')
  const nodesKnown = !faults.includes('apiDown')
  const etcdMembers = hosts.flatMap(({ name, state, etcd }) =>
    etcd ? { name, machineId: name, voter: etcd === 'voter', healthy: state === 'Running' } : [],
  )
  const isShort = faults.includes('noCapacity') && hosts.filter(isLive).length < group.size
  const scaling = {
    name: 'g',
    size: group.size,
    settings: { image: group.image },
    ...(isShort && { failure: NO_CAPACITY }),
  }
  return {
    cluster,
    operation,
    members: hosts.map((host) => memberOf(world, host)).filter(({ machine, node }) => machine ?? node),
    ungrouped: [],
    nodesKnown,
    machinesKnown,
    providerDownMs: machinesKnown ? 0 : TICK_MS,
    scalingGroups: config.scalingGroup ? [scaling] : [],
    requestFailures: new Map(Object.entries(world.failures)),
    etcd: machinesKnown && nodesKnown ? { ready: true, members: etcdMembers } : undefined,
    serving: new Set(typeOf(config) === 'control' ? hosts.filter(works).map(({ name }) => name) : ['api']),
    health: faults.includes('unhealthy') ? [] : [{ name: 'stats', passes: 1, message: '' }],
    freezes: world.freezes.map((name) => ({ name, reason: name })),
    capabilities: { ...CAN_RESTART, replace: true, etcdMembership: true, scalingGroups: config.scalingGroup === true },
  }
}

function memberOf(world: RotationWorld, host: Host): ClusterNode {
  const { name, zone, image, state, node } = host
  const type = typeOf(world.config)
  const isListed = state !== 'Gone' && !world.faults.includes('providerDown')
  const details = { settings: { image }, createdAt: Date.parse(host.createdAt), undisturbed: world.late?.node !== name }
  return omitUndefined<ClusterNode>({
    name,
    zone,
    type,
    group: 'g',
    machine: isListed
      ? { id: name, name, type, state, ...details, ...(state === 'Error' && { failure: NO_CAPACITY }) }
      : undefined,
    node:
      node && !world.faults.includes('apiDown') ? { ...node, holdsOperator: name === world.config.ownNode } : undefined,
    drain: drainOf(world, host),
  })
}

export const isBlocked = ({ faults }: RotationWorld, { name }: Host): boolean =>
  faults.includes('drainBlocked') && name === 'n1'

function drainOf(world: RotationWorld, host: Host): DrainFacts | undefined {
  if (host.drained) return { outcome: 'Drained', message: '' }
  if (!isBlocked(world, host)) return undefined
  return {
    outcome: world.cluster.spec.drain.onTimeout === 'Skip' ? 'Skipped' : 'Failed',
    message: 'a budget allows no eviction',
  }
}
