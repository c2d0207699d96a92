/** Describes, for an operation's timeline, which changes the operation makes and which nodes it is working on. */

import type { NodeOperationSpec } from '../../api/v1alpha1/node-operation.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import { plural } from '../../base/plural.ts'
import { someOf } from '../../base/some-of.ts'
import type { NodeOperationPlan } from '../nodes/cluster/plan-node-operation.ts'
import { isWork } from '../nodes/limits/work.ts'
import type { NodesObserved } from '../nodes/model.ts'
import { runsCommands } from '../nodes/state/command.ts'
import { lockOf } from '../nodes/state/held-cluster.ts'
import { isInLedger, withGroupImage } from '../nodes/state/ledger.ts'
import { outOfDate, settingsDrift } from '../nodes/state/out-of-date.ts'
import { profileOf } from '../nodes/state/profile.ts'
import { runFacts } from '../nodes/state/run-facts.ts'

/**
 * Returns how the node's settings and version differ from those that the operation applies. The timeline records this,
 * because neither side of the comparison is known once the operation has ended.
 */
export function pendingChanges(observed: NodesObserved, node: string): string[] {
  const member = observed.members.find(({ name }) => name === node)
  if (member === undefined) return []
  const { group, machine } = member
  const { type, version } = observed.operation.spec
  const wanted =
    (type === 'Rollout' && lockOf(observed.cluster)?.wanted?.find(({ name }) => name === group)?.settings) || {}
  const settings = profileOf(observed).launchesMachines
    ? settingsDrift(machine?.settings, withGroupImage(observed, group, wanted))
    : outOfDate(machine, wanted)
  const kubelet = member.node?.kubeletVersion ?? version
  const upgrade = version === undefined || kubelet === version ? [] : [`kubelet ${kubelet}, wanted ${version}`]
  return [...settings, ...upgrade].map((change) => `${group}: ${change}`)
}

/**
 * Returns the nodes that a rollout or an upgrade has to change, or undefined while they are not known. A command-line
 * run has its own record of them.
 */
export function plannedNodes(observed: NodesObserved, now: number): string[] | undefined {
  const { cluster, operation, nodesKnown, machinesKnown } = observed
  const { rollsGroups, changesVersion } = profileOf(observed)
  const lock = lockOf(cluster)
  const isFixed = changesVersion || (rollsGroups && lock?.wanted !== undefined)
  if (lock?.uid !== operation.metadata.uid || !isFixed || !nodesKnown || !machinesKnown || runsCommands(cluster))
    return undefined
  const facts = runFacts(observed, lock, now)
  // A rotation itself removes the new machines that fail to join.
  return observed.members.flatMap((one) => (isWork(facts, one) && !isInLedger(observed, one) ? one.name : []))
}

/** Returns the names of the nodes in the running batch, or of the machines that a scale-up still waits for. */
export function claimedNodes({ cluster, operation }: NodesObserved): Set<string> {
  const { batch, scale } = lockOf(cluster) ?? {}
  if (scale === undefined || scale.to < scale.from) return new Set(batch?.nodes.map(({ name }) => name))
  const awaited = [...scale.nodes, ...(operation.status?.nodes ?? []).map(({ name }) => name)]
  return new Set(awaited.filter((name) => !scale.joined?.includes(name)))
}

/** Returns the names of the nodes that this reconcile reports as finished. They cannot be read from the status, which only counts them. */
export function doneNodes(observed: NodesObserved, { notes, status }: NodeOperationPlan): Set<string> {
  const reported = notes.flatMap(({ reason, about }) => (reason === NodeReason.NodeDone && about?.name) || [])
  // In a rotation, a node has the step `Verifying` only once its machine and its Node are gone, so it is finished.
  const replaced = profileOf(observed).launchesMachines
    ? (status.nodes ?? []).filter(({ step }) => step === 'Verifying')
    : []
  return new Set([...reported, ...replaced.map(({ name }) => name), ...(lockOf(observed.cluster)?.scale?.joined ?? [])])
}

const MAX_NAMED = 10

export function describeRequest(spec: NodeOperationSpec): string {
  const { groups, selector, maxUnavailable, overrides } = spec
  const options = Object.entries({ groups, ...selector, maxUnavailable, ...overrides }).flatMap(([name, value]) => {
    if (value === undefined || value === false) return []
    if (Array.isArray(value)) return `${name}: ${someOf(value, MAX_NAMED)}`
    return `${name}: ${typeof value === 'object' ? JSON.stringify(value) : value}`
  })
  return options.length === 0 ? describeAction(spec) : `${describeAction(spec)} (${options.join('; ')})`
}

function describeAction({ type, strategy, restart, version, group, size = 0, nodes }: NodeOperationSpec): string {
  if (type === 'Upgrade') return `Upgrade Kubernetes to ${version}`
  if (type === 'Scale')
    return nodes ? `Remove ${someOf(nodes, MAX_NAMED)}` : `Scale ${group ?? 'the workers'} to ${plural(size, 'node')}`
  if (type !== 'Rollout') return `${type} the cluster`
  if (strategy === 'Replace') return 'Replace nodes'
  if (restart === undefined) return 'Apply the settings of the node groups'
  return restart.when === 'Required' ? 'Restart the nodes that request it' : 'Restart nodes'
}
