/** Turns the request of a Scale into the nodes to remove or the machines to create, or refuses it. */

import { MAX_BATCH, type NodeGroup, type OperationLock } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { plural } from '../../../base/plural.ts'
import { describeAlert } from '../limits/health.ts'
import { dataAtRisk } from '../limits/local-data.ts'
import type { ClusterNode, NodesObserved } from '../model.ts'
import { LAGGING_AUTOSCALER, type ScalingGroupFacts } from '../provider-facts.ts'
import { stateOf } from '../state/held-cluster.ts'
import { scalingGroupOf } from '../state/ledger.ts'
import { newMachineName } from '../state/machine-name.ts'
import { missingData, named, type Problem } from '../state/problem.ts'
import { hasMachine, isServing, type RunFacts } from '../state/run-facts.ts'
import { pickForRemoval, whyItStays } from './placement.ts'

export type ScaleTarget = NonNullable<OperationLock['scale']>

export function scaleRefusal(observed: NodesObserved): Problem | undefined {
  if (!observed.capabilities.replace) {
    const message = `provider ${observed.cluster.spec.provider.type} cannot create or terminate machines`
    return { reason: NodeReason.Unsupported, message }
  }
  if (observed.operation.spec.allowLastWorker)
    return { reason: NodeReason.ScaleRefused, message: 'allowLastWorker does not apply: a Scale keeps one worker' }
  const target = missingData(observed) === undefined ? resolve(observed) : undefined
  return typeof target === 'string' ? { reason: NodeReason.ScaleRefused, message: target } : undefined
}

/** Returns the sizes and nodes of a Scale operation, or undefined for a refused Scale and for other types of operation. */
export function scaleTarget(observed: NodesObserved): ScaleTarget | undefined {
  const target = observed.operation.spec.type === 'Scale' ? resolve(observed) : undefined
  return typeof target === 'string' ? undefined : target
}

export function isScaleUp({ lock, observed }: RunFacts): boolean {
  const scale = lock.scale ?? scaleTarget(observed)
  return scale !== undefined && scale.to > scale.from
}

/** Returns the target of the Scale operation, or a string that says why it is refused. */
function resolve(observed: NodesObserved): ScaleTarget | string {
  const requested = requestedMembers(observed)
  if (typeof requested === 'string') return requested
  const group = groupOf(observed, requested)
  if (typeof group === 'string') return group
  const from = observed.members.filter((member) => member.group === group.name).length
  const target = { group: group.name, from, to: observed.operation.spec.size ?? from - requested.length, nodes: [] }
  // The size limits do not apply if only Nodes whose machines are already gone are removed, because that does not resize a scaling group.
  const limit = requested.length > 0 && !requested.some(hasMachine) ? undefined : exceededLimit(observed, target)
  if (limit !== undefined) return limit
  if (target.to === from) return target
  return target.to > from ? growth(observed, group, target) : shrinkage(observed, group, target, requested)
}

function shrinkage(
  observed: NodesObserved,
  group: NodeGroup,
  target: ScaleTarget,
  requested: readonly ClusterNode[],
): ScaleTarget | string {
  const { from } = target
  const leaving = requested.length > 0 ? requested : pickForRemoval(observed, group, from - target.to)
  if (leaving.length < from - target.to) {
    const [why] = observed.members.flatMap(
      (member) => (member.group === group.name && whyItStays(observed, member)) || [],
    )
    return `only ${plural(leaving.length, 'node')} of group ${group.name} can be removed; ${why}`
  }
  const kept =
    leaving.map((member) => whyItStays(observed, member)).find(Boolean) ?? dataAtRisk(observed, leaving)?.message
  if (kept !== undefined) return kept
  const nodes = leaving.map(({ name }) => name)
  return whileUnwell(observed, leaving) ?? noWorkerRemains(observed, nodes) ?? { ...target, nodes }
}

/**
 * Refuses to remove healthy workers from a cluster in the state Alert, unless `repair.unreadyWorkers` is
 * `CountInGroup`. The scale-down would lock the cluster for `nodeTimeout`, and so block its repair.
 */
function whileUnwell(observed: NodesObserved, leaving: readonly ClusterNode[]): string | undefined {
  const { cluster } = observed
  const healthy = leaving.filter(isServing)
  if (stateOf(cluster) !== 'Alert' || healthy.length === 0 || cluster.spec.repair?.unreadyWorkers === 'CountInGroup')
    return undefined
  return `the cluster is Alert, so only workers that are not Ready can be removed, not ${named(healthy)}${describeAlert(observed)}`
}

function requestedMembers({ operation, members }: NodesObserved): ClusterNode[] | string {
  const requested = new Set<ClusterNode>()
  for (const name of operation.spec.nodes ?? []) {
    const member =
      members.find((one) => one.name === name) ??
      members.find(({ machine }) => machine?.name === name || machine?.id === name)
    if (member === undefined) return `there is no node ${name} in any node group`
    if (member.type !== 'worker') return `${name} is of type ${member.type}; only workers can be removed`
    requested.add(member)
  }
  return [...requested]
}

function groupOf({ operation, cluster }: NodesObserved, requested: readonly ClusterNode[]): NodeGroup | string {
  const groups = cluster.spec.nodeGroups.filter(({ type }) => type === 'worker')
  const name = operation.spec.group ?? requested[0]?.group ?? (groups.length === 1 ? groups[0]?.name : undefined)
  const group = groups.find((one) => one.name === name)
  if (group === undefined) {
    const problem = name === undefined ? 'name the group to scale' : `there is no worker group ${name}`
    return `${problem}; worker groups: ${named(groups) || 'none'}`
  }
  const outside = requested.filter((member) => member.group !== name)
  return outside.length === 0 ? group : `group ${name} does not contain ${named(outside)}; scale one group at a time`
}

function exceededLimit(observed: NodesObserved, { group, from, to }: ScaleTarget): string | undefined {
  if (Math.abs(to - from) > MAX_BATCH)
    return `one operation adds or removes at most ${MAX_BATCH} nodes; go from ${from} to ${to} in steps`
  if (!observed.capabilities.scalingGroups) return undefined
  const scalingGroup = scalingGroupOf(observed, group)
  if (scalingGroup === undefined) return `the provider has no scaling group for ${group}`
  const { minSize = 0, maxSize = Number.POSITIVE_INFINITY } = scalingGroup
  const changing = whileChanging(scalingGroup, from, to)
  if (changing !== undefined) return changing
  if (to < minSize) return `the scaling group of ${group} has a minimum size of ${minSize}`
  if (to > maxSize) return `the scaling group of ${group} has a maximum size of ${maxSize}`
  return scalingGroup.hasLaggingAutoscaler && to > from + 1
    ? `group ${group} can grow by only one node at a time, because ${LAGGING_AUTOSCALER}; raise the minimum size of its scaling group to ${to} instead`
    : undefined
}

function whileChanging({ name, size, ownSurge }: ScalingGroupFacts, from: number, to: number): string | undefined {
  if (ownSurge !== undefined && to <= from)
    return `the scaling group of ${name} is rolling out a new template, so it can only grow; finish that with \`kobe node rotate\``
  const isSettled = from >= size && from <= size + (ownSurge ?? 0)
  return isSettled
    ? undefined
    : `the scaling group of ${name} is already resizing from ${from} to ${size}; wait for that`
}

function growth(observed: NodesObserved, group: NodeGroup, target: ScaleTarget): ScaleTarget | string {
  const { cluster, operation, capabilities } = observed
  if (group.selector.names !== undefined)
    return `group ${group.name} selects its nodes by name, so new nodes would not belong to it`
  // The operation's UID keeps the machine names distinct from those of earlier operations.
  const names = Array.from({ length: target.to - target.from }, (_, at) =>
    newMachineName(cluster, group.name, `${operation.metadata.uid.slice(-8)}-${at + 1}`),
  )
  return { ...target, settings: group.settings, nodes: capabilities.scalingGroups ? [] : names }
}

export function noWorkerRemains({ members }: NodesObserved, leaving: readonly string[]): string | undefined {
  const takesNone = !members.some((member) => leaving.includes(member.name) && isServing(member))
  const remains = members.some(
    (member) =>
      member.type === 'worker' &&
      (takesNone || (isServing(member) && member.node?.cordon === 'none')) &&
      !leaving.includes(member.name),
  )
  return remains ? undefined : 'no Ready, schedulable worker would remain'
}
