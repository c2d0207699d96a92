/**
 * Decides which nodes an operation skips, and why. The operation changes all others, and reports the skipped ones in
 * `lastError` at the end.
 */

import { IS_ANNOTATED } from '../../../api/node-outcomes.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { DEFAULT_REBOOT_SETTINGS } from '../../../api/v1alpha1/provider-settings.ts'
import { someOf } from '../../../base/some-of.ts'
import type { ClusterNode, NodeFacts } from '../model.ts'
import { isAlive, isInLedger, scalingGroupOf, surgeRoom } from '../state/ledger.ts'
import type { Problem } from '../state/problem.ts'
import { restartUndecided } from '../state/restart.ts'
import {
  hasFailedToJoin,
  isSchedulableWorker,
  isSelected,
  isServing,
  isStopped,
  type RunFacts,
} from '../state/run-facts.ts'
import { dataAtRisk } from './local-data.ts'
import { cannotLose, holdsEtcd } from './quorum.ts'
import { isDead } from './repair.ts'
import { usableWorkers, whyNoCommand, writtenOffNodes } from './set-aside.ts'
import { whyGivenUp } from './unreachable.ts'
import { isWork } from './work.ts'

export interface LeftOut {
  readonly name: string
  readonly reason: NodeReason
  readonly message: string
}

/**
 * Returns false for nodes that were skipped because the maintenance window closed. That skips all remaining nodes, so
 * only their number is reported.
 */
export const isWorthNaming = ({ reason }: LeftOut): boolean => reason !== NodeReason.WindowClosed

/** Returns why the operation skips a node that needs a change, or undefined if it does not. */
export function leavesOut(facts: RunFacts, member: ClusterNode): Omit<LeftOut, 'name'> | undefined {
  const { operation } = facts.observed
  const refused = whyNoCommand(facts, member)
  if (refused !== undefined) return refused
  const unreachable = whyGivenUp(facts, member)
  if (unreachable !== undefined) return { reason: NodeReason.NodeNotEmpty, message: unreachable }
  // The annotation is how a user excludes a node that Kobe could not change anyway, so it precedes those reasons.
  if (member.node?.doNotDisrupt) return protection(facts, member)
  const cannot = operation.spec.allowApiDowntime ? undefined : cannotLose(member.type, facts.counts)
  if (cannot !== undefined) return { reason: NodeReason.CannotLoseNode, message: cannot }
  const unsupported = providerLimit(facts, member)
  if (unsupported !== undefined) return { reason: NodeReason.Unsupported, message: unsupported }
  if (leavesNoWorker(facts, member) && !operation.spec.allowLastWorker) return lastWorker(facts)
  if (facts.skipped.has(member.name)) return { reason: NodeReason.DrainSkipped, message: skipMessage(facts, member) }
  return protection(facts, member)
}

const lastWorker = ({ counts }: RunFacts): Problem => ({
  reason: NodeReason.LastWorker,
  message: `the only ${counts.worker === 1 ? '' : 'schedulable '}worker: add --allow-last-worker`,
})

function protection(facts: RunFacts, member: ClusterNode): Omit<LeftOut, 'name'> | undefined {
  const veto = disruptionVeto(member, isDead(facts, member))
  const reason = member.node?.inMaintenance ? NodeReason.MaintenanceUnfinished : NodeReason.DoNotDisrupt
  if (veto !== undefined) return { reason, message: `it ${veto}` }
  const data = dataAtRisk(facts.observed, [member], (one) => isDead(facts, one))
  // The node's name is replaced with "it", because the caller puts the name before this message.
  return data && { ...data, message: data.message.replace(member.name, 'it') }
}

/** Returns why the node must not be disrupted, as a clause that follows its name. Pods on a dead node do not count. */
export function disruptionVeto({ node, workload }: ClusterNode, dead = node?.ready === false): string | undefined {
  if (node?.inMaintenance)
    return 'belongs to an unfinished run of `kobe node maintain` or `retire`, whose command may still be working on it: if that run has stopped, continue it with --resume or give it up with --abort'
  if (node?.doNotDisrupt) return IS_ANNOTATED
  const pods = dead ? [] : (workload?.protectedPods ?? [])
  return pods.length === 0
    ? undefined
    : `runs pods that are annotated do-not-disrupt or safe-to-evict=false: ${someOf(pods)}`
}

function providerLimit(facts: RunFacts, member: ClusterNode): string | undefined {
  const skipped = member.type === 'worker' ? undefined : facts.observed.capabilities.controlPlaneSkipped
  return skipped ?? (facts.profile.launchesMachines ? cannotReplace(facts, member) : cannotRestart(facts, member))
}

function leavesNoWorker(facts: RunFacts, member: ClusterNode): boolean {
  const { observed, counts } = facts
  const isLast =
    counts.worker === 1 ||
    (usableWorkers(facts) === 1 && isSchedulableWorker(member) && !writtenOffNodes(facts).has(member.name))
  if (member.type !== 'worker' || !isLast || isDead(facts, member)) return false
  return facts.profile.launchesMachines
    ? isServing(member) && surgeRoom(observed, member.group) === 0
    : !isStopped(member)
}

const skipMessage = ({ lock }: RunFacts, { name }: ClusterNode): string =>
  lock.skipped?.find((skipped) => skipped.name === name)?.message ?? 'skipped'

/**
 * Returns true if the node is stopped, dead, beyond repair or still marked by an earlier operation, and this operation
 * is going to bring it back or replace it.
 */
export const isLeftover = (facts: RunFacts, member: ClusterNode): boolean =>
  (isStopped(member) || member.node?.mark !== undefined || isBeyondRepair(facts, member) || isDead(facts, member)) &&
  isWork(facts, member) &&
  leavesOut(facts, member) === undefined

const isBeyondRepair = (facts: RunFacts, member: ClusterNode): boolean =>
  facts.profile.launchesMachines &&
  (!isAlive(member) || member.machine?.state === 'Error' || hasFailedToJoin(facts, member))

/** Returns the group's nodes for which the provider cannot tell whether they need a restart. */
export function undecidedRestarts(facts: RunFacts, group: string): LeftOut[] {
  if (!facts.profile.recordsRestarts) return []
  return (facts.byGroup.get(group) ?? []).flatMap((member) => {
    const why = restartUndecided(facts, member)
    if (why === undefined || !isSelected(facts.observed, member) || isWork(facts, member)) return []
    if (member.node?.doNotDisrupt) return []
    return {
      name: member.name,
      reason: NodeReason.RestartUnknown,
      message: `cannot tell whether it needs a restart: ${why}`,
    }
  })
}

function cannotReplace(facts: RunFacts, member: ClusterNode): string | undefined {
  const { observed } = facts
  const { capabilities } = observed
  if (holdsEtcd(facts, member) && !capabilities.etcdMembership)
    return `it hosts etcd, and provider ${facts.spec.provider.type} cannot remove etcd members`
  if (facts.groups.get(member.group)?.selector.names !== undefined)
    return `group ${member.group} selects nodes by name, so a replacement would not belong to it`
  if (mayRunUnseenPods(facts, member))
    return 'its machine runs but matches no Node, so it cannot be drained: check the provider ID, or terminate it yourself'
  if (!capabilities.scalingGroups) return undefined
  const isInGroup =
    scalingGroupOf(observed, member.group) !== undefined && (member.machine?.group ?? member.group) === member.group
  return isInGroup ? undefined : `it is not in the scaling group of node group ${member.group}`
}

/**
 * Returns true if a running machine has no Node, but may run pods under another Node name or for another cluster. A
 * machine that Kobe itself requested as a replacement is excluded, because it has simply never joined.
 */
const mayRunUnseenPods = ({ observed }: RunFacts, member: ClusterNode): boolean =>
  member.type !== 'etcd' &&
  member.machine?.state === 'Running' &&
  member.node === undefined &&
  !isInLedger(observed, member)

/**
 * The remedy for each operating system on which a pod cannot use systemctl. Bottlerocket's SELinux policy forbids even
 * privileged pods to control systemd, and Talos has no systemd.
 */
const WITHOUT_SYSTEMCTL = {
  Bottlerocket: 'set provider.reboot.command to [apiclient, reboot]',
  Talos: 'use provider webhook',
}

const isVirtual = ({ labels = {}, taints = [] }: NodeFacts): boolean =>
  labels['eks.amazonaws.com/compute-type'] === 'fargate' ||
  labels['type'] === 'virtual-kubelet' ||
  taints.some(({ key }) => key === 'virtual-kubelet.io/provider')

function cannotRestart(facts: RunFacts, { node }: ClusterNode): string | undefined {
  const { type } = facts.spec.provider
  if (node === undefined || (type !== 'reboot' && !facts.profile.skipsVirtualNodes)) return undefined
  if (isVirtual(node)) return 'it is a virtual node, which has no machine to restart'
  return type === 'reboot' ? whyNoJob(facts, node) : undefined
}

function whyNoJob(facts: RunFacts, node: NodeFacts): string | undefined {
  const { reboot = DEFAULT_REBOOT_SETTINGS } = facts.spec.provider
  const os = node.labels?.['kubernetes.io/os'] ?? 'linux'
  if (os !== 'linux')
    return `it runs ${os}, and provider reboot restarts only Linux: use \`kobe node maintain\` or provider webhook`
  const [system, remedy] = Object.entries(WITHOUT_SYSTEMCTL).find(([name]) => node.osImage?.startsWith(name)) ?? []
  const usesSystemctl = facts.profile.rollsGroups && reboot.command[0]?.endsWith('systemctl')
  return system && usesSystemctl ? `a pod cannot use systemctl on ${system}: ${remedy}` : undefined
}
