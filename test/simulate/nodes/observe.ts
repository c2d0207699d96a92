/** What the operator sees of a simulated cluster. */
import { parseDuration } from '../../../src/api/duration.ts'
import { parseTimestamp } from '../../../src/api/timestamp.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../../src/api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../../src/api/v1alpha1/node-operation.ts'
import { omitUndefined } from '../../../src/base/omit-undefined.ts'
import { quorumOf } from '../../../src/core/nodes/limits/quorum.ts'
import type {
  ClusterFacts,
  ClusterNode,
  DrainFacts,
  EtcdFacts,
  ManagedClusterObserved,
  NodeFacts,
  NodesObserved,
} from '../../../src/core/nodes/model.ts'
import type { Capabilities, MachineFacts } from '../../../src/core/nodes/provider-facts.ts'
import { answers, etcdAnswers, etcdMembers, type NodesWorld, type SimMember, serves } from './world.ts'

/** The objects of the API as the operator's caches show them; each may be older than the others. */
export interface Seen {
  readonly cluster: ManagedCluster
  readonly operations: readonly NodeOperation[]
  /** The cached view of the Nodes. Machines are always read from the provider. */
  readonly nodes: readonly SimMember[]
}

export const live = ({ cluster, operations, members }: NodesWorld): Seen => ({ cluster, operations, nodes: members })

const CAPABILITIES: Capabilities = {
  restart: true,
  replace: true,
  changes: new Set(['offering', 'rootDiskSizeGB', 'affinityGroups'] as const),
}

export function observeOperation(world: NodesWorld, name: string, seen: Seen = live(world)): NodesObserved | undefined {
  const operation = seen.operations.find(({ metadata }) => metadata.name === name)
  if (operation === undefined) return undefined
  return {
    ...clusterFacts(world, seen, operation.metadata.uid ?? ''),
    cluster: seen.cluster,
    operation,
    freezes: world.freezes,
    capabilities: world.rules.rebootOnly
      ? { restart: false, reboot: true, replace: false, changes: new Set() }
      : CAPABILITIES,
  }
}

export const observeCluster = (world: NodesWorld, seen: Seen = live(world)): ManagedClusterObserved => ({
  ...clusterFacts(world, seen, ''),
  cluster: seen.cluster,
  operations: seen.operations,
})

function clusterFacts(world: NodesWorld, seen: Seen, uid: string): ClusterFacts {
  const shown = new Map(seen.nodes.map((member) => [member.name, member]))
  const serving = world.members.filter((member) => member.type === 'control' && answers(member))
  const downSince = world.fault?.downSince
  return omitUndefined({
    members: world.members
      .map((member) => memberFacts(world, seen, { member, shown: shown.get(member.name), uid }))
      .filter(({ machine, node }) => (machine ?? node) !== undefined),
    ungrouped: [],
    nodesKnown: serving.length > 0,
    machinesKnown: downSince === undefined,
    providerDownMs: downSince === undefined ? undefined : world.now - downSince,
    foreignMark: world.hasRival ? { node: 'w9', cluster: 'other', operation: 'theirs', until: 'later' } : undefined,
    etcd: downSince === undefined ? etcdFacts(world) : undefined,
    serving: new Set(serving.map(({ name }) => name)),
    health: [],
  })
}

const LONG_DEAD = [{ type: 'Ready', status: 'Unknown', lastTransitionTime: '2000-01-01T00:00:00Z' }]

interface MemberQuery {
  readonly member: SimMember
  readonly shown: SimMember | undefined
  /** The UID of the observing operation. */
  readonly uid: string
}

function memberFacts(world: NodesWorld, seen: Seen, { member, shown, uid }: MemberQuery): ClusterNode {
  const { name, type, group, zone } = member
  const node = shown?.node && { ...nodeFacts(name, shown.node), ...(member.machine.hung && { conditions: LONG_DEAD }) }
  return omitUndefined({
    name,
    type,
    group,
    zone,
    node,
    machine: machineFacts(world, member, uid),
    drain: drainFacts(world, seen, member),
  })
}

function machineFacts({ fault, attempted }: NodesWorld, member: SimMember, uid: string): MachineFacts | undefined {
  const { name, type, group, machine } = member
  const reported = fault?.reports?.name === name ? fault.reports.machine : machine
  if (reported === undefined || fault?.downSince !== undefined) return undefined
  const isOurs = attempted.get(name) === uid
  return omitUndefined<MachineFacts>({
    id: name,
    name,
    type,
    group,
    state: reported.state,
    settings: reported.settings,
    cpu: 2,
    memoryMiB: 4096,
    restartRequired: machine.restartRequired ? 'a marker file exists' : undefined,
    failure: isOurs ? machine.failure : undefined,
    mayGoDown: isOurs ? machine.lateStop === true : undefined,
    // In the product this takes two minutes, after which the Node shows the truth.
    undisturbed: serves(member) && !machine.lateStop,
  })
}

const bootId = (boot: number): string => `boot-${boot}`

const nodeFacts = (name: string, node: NonNullable<SimMember['node']>): NodeFacts => ({
  name,
  uid: node.uid,
  resourceVersion: String(node.version),
  ready: node.ready,
  annotations: node.restartId === undefined ? {} : { [Annotation.restartId]: node.restartId },
  bootId: bootId(node.boot),
  cordon: node.cordon === undefined ? 'none' : node.owned === true ? 'ours' : 'foreign',
  ...(node.suspect && { suspect: node.cordon === undefined ? 'UncordonedByHand' : 'Cordoned' }),
  ...(node.beforeChange && node.cordon !== undefined && { beforeChange: node.beforeChange }),
  ...(node.mark === undefined ? {} : { mark: bootId(node.mark) }),
  ...(node.doNotDisrupt === undefined ? {} : { doNotDisrupt: true }),
  ...(node.guards && { guards: node.guards }),
  ...(node.taints && { taints: node.taints }),
})

/** Pods are read without a cache. The drain of a node ends when no pod is left or when it times out. */
function drainFacts(world: NodesWorld, { cluster }: Seen, member: SimMember): DrainFacts | undefined {
  const batch = cluster.status?.operation?.batch
  if (member.node === undefined || batch === undefined) return undefined
  if (!batch.nodes.some(({ name }) => name === member.name)) return undefined
  if (member.node.pods === 0) return { outcome: 'Drained', message: 'no pod is left' }
  const { timeout, onTimeout } = cluster.spec.drain
  const deadline = (parseTimestamp(batch.startedAt) ?? 0) + (parseDuration(timeout) ?? 0)
  const message = `${member.node.pods} pod(s) left`
  if (world.now < deadline || onTimeout === 'Force') return { outcome: 'InProgress', message }
  return { outcome: onTimeout === 'Skip' ? 'Skipped' : 'Failed', message: `${message} after ${timeout}` }
}

function etcdFacts(world: NodesWorld): EtcdFacts | undefined {
  const listed = etcdMembers(world)
  const healthy = listed.filter(etcdAnswers).length
  if (healthy === 0) return undefined
  return {
    members: listed.map((member) => ({
      name: member.name,
      ...(member.machine.member === 'zombie' ? {} : { machineId: member.name }),
      healthy: etcdAnswers(member),
      voter: true,
    })),
    ready: healthy >= quorumOf(listed.length),
  }
}
