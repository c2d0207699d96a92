/**
 * Reads the ledger, which is `status.replacements` and `status.surges`: the machines that a rotation has asked for. A
 * batch may end at any point, and the ledger shows what it has left behind:
 *
 *   spare     the new machine exists, and the old one is still there
 *   missing   the old machine is gone, and the new one does not exist
 *   failed    the new machine exists but never went into service
 */

import { parseTimestamp } from '../../../api/timestamp.ts'
import { MAX_BATCH } from '../../../api/v1alpha1/batch-status.ts'
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation, NodeOperationSpec } from '../../../api/v1alpha1/node-operation.ts'
import type { Replacement, Surge } from '../../../api/v1alpha1/replacement-status.ts'
import { someOf } from '../../../base/some-of.ts'
import { missingDaemons } from '../../placement/daemons.ts'
import type { ClusterFacts, ClusterNode, NodeFacts, NodesObserved } from '../model.ts'
import type { ScalingGroupFacts, Settings } from '../provider-facts.ts'
import { lockOf } from './held-cluster.ts'
import { barrierId, whyNotInService } from './in-service.ts'
import { carryOver } from './inheritance.ts'
import { launchedAtOf } from './out-of-date.ts'
import { named } from './problem.ts'

export type ClusterView = ClusterFacts & { readonly cluster: ManagedCluster; readonly operation?: NodeOperation }

export const scalingGroupOf = (
  { scalingGroups }: Pick<ClusterFacts, 'scalingGroups'>,
  group: string,
): ScalingGroupFacts | undefined => scalingGroups?.find(({ name }) => name === group)

/** Returns the wanted settings with the image that the scaling group launches, if the node group names no image itself. */
export function withGroupImage(facts: Pick<ClusterFacts, 'scalingGroups'>, group: string, wanted: Settings): Settings {
  const image = scalingGroupOf(facts, group)?.settings.image
  return image === undefined ? wanted : { image, ...wanted }
}

export const replacementsOf = ({ cluster }: Pick<ClusterView, 'cluster'>): readonly Replacement[] =>
  cluster.status?.replacements ?? []

export const surgeOf = ({ cluster }: Pick<ClusterView, 'cluster'>, group: string): Surge | undefined =>
  cluster.status?.surges?.find((surge) => surge.group === group)

export const isAlive = (member: ClusterNode | undefined): boolean =>
  member?.machine !== undefined && member.machine.state !== 'Terminating'

export const aliveIn = ({ members }: ClusterFacts, group: string): ClusterNode[] =>
  members.filter((member) => member.group === group && isAlive(member))

export const successorOf = ({ members }: ClusterFacts, { name }: Replacement): ClusterNode | undefined =>
  members.find(({ machine }) => machine?.name === name)

export const predecessorOf = ({ members }: ClusterFacts, { replaces }: Replacement): ClusterNode | undefined =>
  members.find(({ name }) => name === replaces)

export const isSpare = (view: ClusterView, replacement: Replacement): boolean =>
  isAlive(predecessorOf(view, replacement)) && isAlive(successorOf(view, replacement))

export const isMissing = (view: ClusterView, replacement: Replacement): boolean =>
  !isAlive(predecessorOf(view, replacement)) && !isAlive(successorOf(view, replacement))

/**
 * Returns the size of a scaling group without the machines that Kobe added for a surge. Growth beyond the surge's peak
 * is somebody else's, and is included.
 */
export function baseSize(view: ClusterView, { name, size }: ScalingGroupFacts): number {
  const surge = surgeOf(view, name)
  return surge === undefined ? size : size - Math.max(0, Math.min(size, surge.peak) - surge.size)
}

/** Returns true if the group has an extra machine that Kobe leaves running, because an autoscaler may have added it. */
export const isUnclear = ({ grownByOthers, peak, size }: Surge): boolean => grownByOthers === true && peak > size

/**
 * Returns true if the scaling group has grown beyond Kobe's surge. Any new machine may then be an autoscaler's, because
 * a scaling group does not say who asked for which.
 */
export function isGrownByOthers(view: ClusterView, { name, size }: ScalingGroupFacts): boolean {
  const surge = surgeOf(view, name)
  return surge !== undefined && (surge.grownByOthers === true || size > surge.peak)
}

/**
 * Returns the view with the group's surge reduced by those of these machines whose termination the provider has
 * accepted. If somebody else terminated one first, the group has not shrunk, which looks like an autoscaler's growth.
 * Only the provider's answer tells the two apart.
 */
export function afterTerminations(view: NodesObserved, group: string, machineIds: readonly string[]): ClusterView {
  const { cluster, acceptedTerminations } = view
  const accepted = machineIds.filter((id) => acceptedTerminations?.has(id))
  const surges = cluster.status?.surges?.map((surge) => {
    if (surge.group !== group) return surge
    const peakWithout = ({ length }: readonly string[]): number => Math.max(surge.size, surge.peak - length)
    const isLarger = (scalingGroupOf(view, group)?.size ?? 0) > peakWithout(machineIds)
    return { ...surge, peak: peakWithout(accepted), ...(isLarger && { grownByOthers: true }) }
  })
  return surges === undefined ? view : { ...view, cluster: { ...cluster, status: { ...cluster.status, surges } } }
}

export const allowsSurge = ({ maxSurge }: Pick<NodeOperationSpec, 'maxSurge'>): boolean =>
  Number.parseInt(String(maxSurge), 10) !== 0

/** Returns how many machines the operation may add to the group before it drains old ones. */
export function surgeRoom(observed: NodesObserved, group: string): number {
  if (!allowsSurge(observed.operation.spec)) return 0
  const scaling = scalingGroupOf(observed, group)
  if (scaling?.ownSurge !== undefined) return scaling.ownSurge
  const room = scaling?.maxSize === undefined ? MAX_BATCH : Math.max(0, scaling.maxSize - baseSize(observed, scaling))
  return scaling?.hasLaggingAutoscaler ? Math.min(room, 1) : room
}

/** Returns why a machine is not in service, or undefined if it is. */
export function notInService(view: ClusterView, member: ClusterNode): string | undefined {
  return notWorking(view, member) ?? (member.node && takesNoPods(view, member, member.node))
}

/**
 * Returns why a replacement node accepts no pods yet, if so: it is cordoned, has an unexpected taint, or lacks a resource
 * or a Ready DaemonSet pod. A new node is Ready long before it can run pods, and with a broken network plugin it never can.
 */
function takesNoPods(view: ClusterView, member: ClusterNode, node: NodeFacts): string | undefined {
  if (!isInLedger(view, member)) return undefined
  const { taints, offer } = replacementRecordOf(view, member) ?? surgeOf(view, member.group) ?? {}
  const why = whyNotInService(
    { ...node, isCordoned: node.cordon === 'foreign' },
    { taints: taints?.map(barrierId), offer },
    view.operation?.spec.overrides,
  )
  if (why !== undefined) return `it ${why}`
  const missing = view.scheduling && missingDaemons(view.scheduling, node.name, view.cluster.status?.daemonSets ?? [])
  return missing?.length ? `it has no Ready pod of DaemonSet ${someOf(missing)}` : undefined
}

function notWorking({ members, etcd }: ClusterFacts, { type, machine, node }: ClusterNode): string | undefined {
  if (machine?.state !== 'Running') return `its machine is ${machine?.state ?? 'gone'}`
  if (type !== 'etcd' && node === undefined) return 'its Node has not registered'
  if (node?.ready === false) return 'its Node is not Ready'
  if (type === 'worker' || (type === 'control' && members.some((other) => other.type === 'etcd'))) return undefined
  const own = etcd?.members.find(({ machineId }) => machineId === machine.id)
  return etcd === undefined || own?.voter ? undefined : 'it is not a voting member of etcd'
}

export const isLaunchedSince = (member: ClusterNode, time: string | undefined): boolean =>
  (launchedAtOf(member) ?? 0) >= (parseTimestamp(time) ?? Number.POSITIVE_INFINITY)

export const replacementRecordOf = (
  view: Pick<ClusterView, 'cluster'>,
  { machine }: ClusterNode,
): Replacement | undefined => replacementsOf(view).find(({ name }) => name === machine?.name)

export const isInLedger = (view: Pick<ClusterView, 'cluster'>, member: ClusterNode): boolean =>
  replacementRecordOf(view, member) !== undefined || isLaunchedSince(member, surgeOf(view, member.group)?.startedAt)

/**
 * Returns true if a replacement is out of service only because somebody has cordoned it. Such a machine is not replaced
 * again, because the cordon may be a person's decision.
 */
export function isCordonedReplacement(view: ClusterView, member: ClusterNode): boolean {
  const { node } = member
  if (node?.cordon !== 'foreign' || node.suspect !== undefined || notInService(view, member) === undefined) return false
  return notInService(view, { ...member, node: { ...node, cordon: 'none' } }) === undefined
}

/** Returns true if an earlier batch created this machine, and a defect keeps it out of service. */
export function isFailedReplacement(view: ClusterView, member: ClusterNode): boolean {
  if (!isAlive(member) || !isInLedger(view, member) || notInService(view, member) === undefined) return false
  if (isCordonedReplacement(view, member)) return false
  const batch = lockOf(view.cluster)?.batch
  const record = replacementRecordOf(view, member)
  if (record === undefined) return !isLaunchedSince(member, batch?.startedAt)
  return !batch?.nodes.some(({ name }) => name === record.replaces)
}

export interface Ledger {
  readonly replacements: Replacement[] | undefined
  readonly surges: Surge[] | undefined
}

/** Returns `status.replacements` and `status.surges` without their completed entries. Do not store the result while a batch is running. */
export function settledLedger(view: ClusterView): Ledger {
  const { replacements, surges } = view.cluster.status ?? {}
  if (!view.machinesKnown || !view.nodesKnown) return { replacements, surges }
  const open = replacements?.filter((replacement) => isOpen(view, replacement))
  const grown = surges?.flatMap((surge) => {
    const group = scalingGroupOf(view, surge.group)
    if (group === undefined) return []
    const size = baseSize(view, group)
    const isComplete =
      size === group.size && aliveIn(view, group.name).every((member) => notInService(view, member) === undefined)
    return isComplete
      ? []
      : { ...surge, size, peak: group.size, ...(isGrownByOthers(view, group) && { grownByOthers: true }) }
  })
  return { replacements: open?.length ? open : undefined, surges: grown?.length ? grown : undefined }
}

function isOpen(view: ClusterView, replacement: Replacement): boolean {
  if (!view.cluster.spec.nodeGroups.some(({ name }) => name === replacement.group)) return false
  const successor = successorOf(view, replacement)
  if (successor === undefined || !isAlive(successor)) return isMissing(view, replacement)
  if (successor.node !== undefined && carryOver(successor.node, replacement) !== undefined) return true
  return predecessorOf(view, replacement) !== undefined || notInService(view, successor) !== undefined
}

/** Describes the extra, missing and failed machines that a rotation leaves behind, for its final message. */
export function describeLedger(view: ClusterView): string[] {
  const { replacements = [], surges = [] } = settledLedger(view)
  const describe = (replacement: Replacement): string => {
    const { name, replaces, group } = replacement
    if (isMissing(view, replacement)) return `group ${group} lacks a replacement for ${replaces}`
    return isSpare(view, replacement)
      ? `group ${group} has the extra machine ${name}`
      : `${name} has not taken over from ${replaces}`
  }
  const unclear = (group: string): string =>
    `, and Kobe cannot tell its own machines from those that somebody else added: ${named(aliveIn(view, group).filter((member) => isInLedger(view, member)))}`
  return [
    ...replacements.map(describe),
    ...surges.map(({ group, size, peak, grownByOthers }) =>
      peak > size
        ? `group ${group} has size ${peak} instead of ${size}${grownByOthers ? unclear(group) : ''}`
        : `group ${group} has a machine that is not in service`,
    ),
  ]
}
