/** Pairs machines with their Nodes and assigns each pair to its node group. */

import type { Node } from '../../api/builtin/node.ts'
import { hasReadyCondition, isControlNode, zoneOf } from '../../api/node-facts.ts'
import { Annotation, Label } from '../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeGroup, NodeType } from '../../api/v1alpha1/node-group.ts'
import type { Replacement } from '../../api/v1alpha1/replacement-status.ts'
import { compareNaturally } from '../../base/compare-naturally.ts'
import { memoize } from '../../base/memoize.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { nodeSaysDoNotDisrupt } from '../../core/drain/do-not-disrupt.ts'
import type { ClusterFacts, ClusterNode, NodeFacts } from '../../core/nodes/model.ts'
import { guardsOf } from '../../core/nodes/neighbours/guards.ts'
import type { MachineFacts, ScalingGroupFacts } from '../../core/nodes/provider-facts.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import { offerOf } from '../../core/nodes/state/offer.ts'
import { fits } from '../../core/nodes/state/run-facts.ts'
import { beforeChangeOf, suspicionOf } from '../../core/nodes/state/suspect.ts'
import { comparisonOf } from '../../core/nodes/state/version.ts'
import { objectKey } from '../../kube/object-key.ts'
import { foreignOwnerOf, isInMaintenance, markOwnerOf, marksOf } from './node-mark.ts'

type GroupedNodes = Pick<ClusterFacts, 'members' | 'ungrouped' | 'ungroupedMachines' | 'foreignMark' | 'retired'>
type UngroupedNode = Omit<ClusterNode, 'group'>

interface Inventory {
  readonly machines: readonly MachineFacts[]
  readonly nodes: readonly Node[]
  readonly scalingGroups?: readonly ScalingGroupFacts[]
  /** Name of the Node that this process runs on. */
  readonly ownNode?: string
  /** Reports whether the named Node runs etcd as a static pod. */
  readonly runsEtcd?: (node: string) => boolean
  /**
   * Whether the cluster may also have Nodes that this provider does not manage. It must be false while the machines are
   * unknown, because every Node would then look like one of those.
   */
  readonly sharesCluster?: boolean
  readonly now: number
}

export function groupMembers(cluster: ManagedCluster, inventory: Inventory): GroupedNodes {
  const { machines, nodes, now } = inventory
  const unpaired = new Map(nodes.map((node) => [node.metadata.name, node]))
  const byProviderId = new Map(nodes.map((node) => [node.spec?.providerID, node.metadata.name]))
  byProviderId.delete(undefined)
  // A machine in the current batch keeps its Node's name after that Node is deleted. Otherwise, the operation would
  // conclude that the machine is gone and leave it stopped.
  const claimed = new Map(lockOf(cluster)?.batch?.nodes.map(({ machineId, name }) => [machineId, name]))
  const pair = (name: string, type: NodeType, node?: Node, machine?: MachineFacts): UngroupedNode =>
    omitUndefined({
      name,
      type: type === 'worker' && node !== undefined && !isWorker(node, inventory) ? 'control' : type,
      machine,
      zone: machine?.zone ?? (node && zoneOf(node)),
      node: node && nodeFacts(node, cluster, inventory, machine),
      ...comparisonOf(cluster),
    })
  const withMachine = machines.map((machine) => {
    const nodeName = machine.nodeName ?? byProviderId.get(machine.providerID)
    const node = nodeName === undefined ? undefined : unpaired.get(nodeName)
    if (nodeName !== undefined) unpaired.delete(nodeName)
    return pair(nodeName || (claimed.get(machine.id) ?? machine.name), machine.type, node, machine)
  })
  const outsiders = inventory.sharesCluster ? [...unpaired.values()].filter((node) => isOutsider(node, cluster)) : []
  for (const { metadata } of outsiders) unpaired.delete(metadata.name)
  const withoutMachine = [...unpaired]
    .filter(([, node]) => !withMachine.some((member) => isJoiningAs(member, node)))
    .map(([name, node]) => pair(name, 'worker', node))
  const [foreignMark] = nodes.flatMap((node) => {
    const owner = foreignOwnerOf(node, cluster, now)
    return owner === undefined ? [] : { ...owner, node: node.metadata.name }
  })
  const grouped = assignGroups(cluster, [...withMachine, ...withoutMachine], inventory.scalingGroups)
  const ungrouped = [...grouped.ungrouped, ...outsiders.map(({ metadata }) => metadata.name)].sort()
  const retired = machines.flatMap(({ name, unmanaged, command }) =>
    unmanaged && command?.stage === 'Done' ? { ...command, name } : [],
  )
  return omitUndefined({ ...grouped, ungrouped, foreignMark, retired: retired.length > 0 ? retired : undefined })
}

/**
 * Reports whether a Node without a known machine is managed by somebody else: its kubelet is reporting, and Kobe has
 * not worked on it. A Node whose kubelet is silent may be left over from one of the provider's own machines, so it
 * stays in its node group.
 */
function isOutsider({ metadata, status }: Node, cluster: ManagedCluster): boolean {
  const { name, labels, annotations } = metadata
  const { batch, scale } = lockOf(cluster) ?? {}
  const isSilent = status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'Unknown')
  const isClaimed = batch?.nodes.some((entry) => entry.name === name) || scale?.nodes.includes(name)
  const isMarked = (labels?.[Label.rotation] ?? annotations?.[Annotation.cordonedBy]) !== undefined
  return !isSilent && !isClaimed && !isMarked
}

/**
 * Reports whether a Node has the name of a machine that is being created, while one of the two still lacks a provider
 * ID. The name alone does not prove that they are a pair, so only the machine is listed until both have an ID, and the
 * Node is left alone.
 */
const isJoiningAs = ({ name, machine }: UngroupedNode, { metadata, spec }: Node): boolean =>
  machine?.state === 'Creating' && name === metadata.name && !(machine.providerID && spec?.providerID)

/**
 * Assigns each node to the node group named after its scaling group, or else to the first group of its type whose
 * selector matches; a replacement that has no Node yet takes its predecessor's group instead of matching a selector. A
 * node in the current batch stays in the batch's group even if its labels change. Unmanaged machines, and nodes that
 * fit no group, stay ungrouped.
 */
function assignGroups(
  cluster: ManagedCluster,
  candidates: readonly UngroupedNode[],
  groups: readonly ScalingGroupFacts[] = [],
): GroupedNodes {
  const batch = lockOf(cluster)?.batch
  const claimed = new Map(batch?.nodes.map(({ name }) => [name, batch.group]))
  const replacements = new Map<string | undefined, Replacement>(
    cluster.status?.replacements?.map((one) => [one.name, one]),
  )
  const members: ClusterNode[] = []
  const rest: UngroupedNode[] = []
  for (const one of candidates.toSorted((a, b) => compareNaturally(a.name, b.name))) {
    const group =
      claimed.get(one.name) ??
      groups.find(({ name }) => name === one.machine?.group && reportedGroup(cluster, one) !== undefined)?.name ??
      groupBySelector(cluster, one, replacements.get(one.machine?.name)) ??
      groupBeforeJoining(cluster, one)
    if (group === undefined || one.machine?.unmanaged) rest.push(one)
    else members.push({ group, ...one })
  }
  return {
    members,
    ungrouped: rest.map(({ name }) => name),
    ungroupedMachines: rest.filter(({ machine }) => machine !== undefined).map(({ name }) => name),
  }
}

/**
 * Returns the first node group of the node's type whose selector matches. A replacement machine is in its predecessor's
 * group until its Node registers. After that, it is matched as if it already had the labels that it is about to
 * inherit.
 */
function groupBySelector(
  { spec }: ManagedCluster,
  member: UngroupedNode,
  replacement?: Replacement,
): string | undefined {
  const { node } = member
  const groups = spec.nodeGroups.filter(({ type }) => type === member.type)
  if (replacement === undefined) return groups.find(({ selector }) => fits(selector, member))?.name
  if (node === undefined) return groups.find(({ name }) => name === replacement.group)?.name
  const heir = { ...member, node: { ...node, labels: { ...replacement.labels, ...node.labels } } }
  return groups.find(({ selector }) => fits(selector, heir))?.name
}

const reportedGroup = ({ spec }: ManagedCluster, member: UngroupedNode): NodeGroup | undefined =>
  spec.nodeGroups.find(({ name, type }) => name === member.machine?.group && type === member.type)

/**
 * Returns the node group of a machine whose Node has not registered yet. There are no labels to match, so the group
 * that the provider reports is used.
 */
function groupBeforeJoining(cluster: ManagedCluster, member: UngroupedNode): string | undefined {
  if (member.node !== undefined) return undefined
  const group = reportedGroup(cluster, member)
  return group !== undefined && fits({ ...group.selector, matchLabels: {} }, member) ? group.name : undefined
}

/**
 * Reports whether a Node has no control plane role and does not run etcd. If it has either, it is not treated as a
 * worker even if the provider calls it one, because a worker is taken down without a check of etcd's quorum.
 */
const isWorker = (node: Node, { runsEtcd }: Inventory): boolean =>
  !isControlNode(node) && !runsEtcd?.(node.metadata.name)

/**
 * Returns the facts of a Node without those about cordons and operations. That is all there is to know about most nodes
 * of a large cluster, so the result is memoized.
 */
export const idleFacts = memoize((node: Node): NodeFacts => {
  const { metadata, status } = node
  const { nodeInfo = {} } = status ?? {}
  return omitUndefined({
    name: metadata.name,
    uid: metadata.uid,
    resourceVersion: metadata.resourceVersion ?? '',
    labels: metadata.labels ?? {},
    annotations: metadata.annotations,
    conditions: status?.conditions,
    taints: node.spec?.taints,
    offer: offerOf(node),
    createdAt: metadata.creationTimestamp,
    ready: hasReadyCondition(node),
    bootId: nodeInfo.bootID ?? '',
    kubeletVersion: nodeInfo.kubeletVersion,
    osImage: nodeInfo.osImage,
    cordon: 'none',
    wasUncordoned: (!node.spec?.unschedulable && KOBE_CORDONS.some((key) => metadata.annotations?.[key])) || undefined,
    guards: guardsOf(node),
    doNotDisrupt: nodeSaysDoNotDisrupt(metadata.annotations) || undefined,
  })
})

const KOBE_CORDONS = [Annotation.cordonedBy, Annotation.maintenanceCordon]

function nodeFacts(
  node: Node,
  cluster: ManagedCluster,
  { ownNode, now }: Inventory,
  machine?: MachineFacts,
): NodeFacts {
  const inMaintenance = isInMaintenance(node, cluster) || undefined
  const keepsCordon = inMaintenance || foreignOwnerOf(node, cluster, now) !== undefined || machine?.command?.keepsCordon
  const holdsOperator = node.metadata.name === ownNode || undefined
  const owned = ownership(node, cluster, now)
  const suspect = suspicionOf(node, objectKey(cluster))
  if (owned.cordon === 'none' && (suspect ?? owned.mark ?? keepsCordon ?? holdsOperator) === undefined)
    return idleFacts(node)
  const beforeChange = suspect === 'Cordoned' ? beforeChangeOf(node) : undefined
  return omitUndefined({
    ...idleFacts(node),
    ...owned,
    inMaintenance,
    keepsCordon,
    holdsOperator,
    suspect,
    beforeChange,
  })
}

function ownership(
  node: Node,
  cluster: ManagedCluster,
  now: number,
): Pick<NodeFacts, 'cordon' | 'mark' | 'markFromEarlierRun' | 'markRestartId'> {
  const annotations = foreignOwnerOf(node, cluster, now) === undefined ? node.metadata.annotations : undefined
  const cordonedBy = annotations?.[marksOf(cluster).cordon] === undefined ? 'foreign' : 'ours'
  // Kobe's cordon annotation is ignored on a schedulable node, because somebody has uncordoned that node since.
  const cordon = node.spec?.unschedulable ? cordonedBy : 'none'
  const mark = annotations?.[marksOf(cluster).mark]
  if (mark === undefined) return { cordon }
  const owner = markOwnerOf(node)
  return {
    cordon,
    mark,
    markRestartId: owner?.restartId,
    markFromEarlierRun: owner?.operation !== lockOf(cluster)?.name,
  }
}
