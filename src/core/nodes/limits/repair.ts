/**
 * Recognizes dead nodes and the operations that repair them. Such a repair costs no capacity, so it needs no healthy
 * neighbours and is not limited by `maxUnavailable`. It still respects local data, etcd's quorum and freezes.
 */

import { findCondition } from '../../../api/builtin/common.ts'
import { parseDuration } from '../../../api/duration.ts'
import type { ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster.ts'
import { DEFAULT_DEAD_AFTER } from '../../../api/v1alpha1/node-group.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { ClusterNode } from '../model.ts'
import type { Settings } from '../provider-facts.ts'
import { isInLedger, notInService } from '../state/ledger.ts'
import { isAutomatic } from '../state/operation.ts'
import { outOfDate, settingsDrift } from '../state/out-of-date.ts'
import { named, type Problem } from '../state/problem.ts'
import { hasFailedToJoin, momentOf, type RunFacts, replacementTarget } from '../state/run-facts.ts'

/**
 * Returns true if the node has been NotReady for at least `repair.deadAfter`. A NotReady node is dead at once if its
 * machine is gone, the operation names it, or it is being rolled back. In an upgrade no node counts as dead,
 * because an upgrade needs every node.
 */
export function isDead(facts: RunFacts, member: ClusterNode): boolean {
  const { node, machine } = member
  if (node?.ready !== false || facts.profile.changesVersion || !facts.observed.machinesKnown) return false
  if (machine === undefined || isNamed(facts, member) || isRolledBack(facts, member)) return true
  const since = findCondition(node.conditions, 'Ready')?.lastTransitionTime ?? node.createdAt
  const deadAfterMs = parseDuration(facts.spec.repair?.deadAfter ?? DEFAULT_DEAD_AFTER) ?? Number.POSITIVE_INFINITY
  return facts.now >= momentOf(since, Number.POSITIVE_INFINITY) + deadAfterMs
}

/** Returns true if the operation names this node explicitly. */
export function isNamed({ observed }: RunFacts, { name, machine }: ClusterNode): boolean {
  const { selector, nodes = selector?.names ?? [] } = observed.operation.spec
  return nodes.some((one) => one === name || one === machine?.name || one === machine?.id)
}

/** Returns the settings that the group had before an unfinished change, if this rollout returns it to them in place. */
function settingsReturnedTo(facts: RunFacts, group: string): Settings | undefined {
  const { profile, observed, wanted } = facts
  if (profile.fate !== 'Returns' || profile.recordsRestarts || profile.changesVersion) return undefined
  const {
    group: _name,
    image,
    ...former
  } = observed.cluster.status?.formerSettings?.find((one) => one.group === group) ?? {}
  const isRecorded = image === undefined && Object.keys(former).length > 0
  return isRecorded && settingsDrift(former, wanted.get(group) ?? {}).length === 0 ? former : undefined
}

/** Returns true if the node has the settings of an unfinished change, and needs nothing but to get its former ones back. */
function returnsToFormerSettings(facts: RunFacts, { group, machine }: ClusterNode): boolean {
  const former = settingsReturnedTo(facts, group)
  if (former === undefined || machine === undefined) return false
  const wanted = facts.wanted.get(group) ?? {}
  const restored = { ...machine, settings: { ...machine.settings, ...former } }
  return outOfDate(machine, wanted).length > 0 && outOfDate(restored, wanted).length === 0
}

/** Returns true if the node has the image or settings of the last change, and this operation returns it to the previous ones. */
export function isRolledBack(facts: RunFacts, member: ClusterNode): boolean {
  if (returnsToFormerSettings(facts, member)) return true
  const change = facts.observed.cluster.status?.imageChanges?.find(({ group }) => group === member.group)
  if (change === undefined || change.to !== member.machine?.settings.image) return false
  return change.from === replacementTarget(facts, member).settings.image
}

/**
 * Returns the `status.imageChanges` to write when this node joins a batch. A rollback leaves the record as it is,
 * because its later batches need it.
 */
export function imageChangesWith(
  facts: RunFacts,
  member: ClusterNode | undefined,
): ManagedClusterStatus['imageChanges'] {
  const { imageChanges } = facts.observed.cluster.status ?? {}
  if (member === undefined || isRolledBack(facts, member)) return imageChanges
  const { group } = member
  const from = member.machine?.settings.image
  const to = replacementTarget(facts, member).settings.image
  if (from === undefined || to === undefined || from === to) return imageChanges
  const others = imageChanges?.filter((one) => one.group !== group && facts.groups.has(one.group)) ?? []
  return [...others, { group, from, to }]
}

/**
 * Returns true if none of these nodes is in service, and at least one is dead or is a replacement that failed to join.
 * The others may still be booting.
 */
export const isRepair = (facts: RunFacts, going: readonly ClusterNode[]): boolean =>
  going.every((member) => notInService(facts.observed, member) !== undefined) &&
  going.some((member) => isDead(facts, member) || (facts.profile.launchesMachines && hasFailedToJoin(facts, member)))

const MAX_DOWN_SHARE = 0.2

/**
 * Returns a problem if too many nodes of a group are down for an automatic repair, which suggests a network partition.
 * Nodes that are not dead yet count too, because in a partition one node usually reaches the timeout before the others.
 */
export function tooManyDead(facts: RunFacts): Problem | undefined {
  if (!isAutomatic(facts.observed.operation)) return undefined
  for (const [group, members] of facts.byGroup) {
    // The machines that a rotation has asked for are not counted, because their failure points to a bad image rather than to the network.
    const down = members.filter((member) => member.node?.ready === false && !isInLedger(facts.observed, member))
    if (down.length <= Math.max(1, members.length * MAX_DOWN_SHARE)) continue
    if (!down.some((member) => isDead(facts, member))) continue
    const advice = `check the network, then replace them with \`kobe node rotate ${facts.observed.cluster.metadata.name} --node <name>\``
    const message = `${down.length} of ${members.length} nodes of group ${group} are not Ready (${named(down)}), too many to repair unattended: ${advice}`
    return { reason: NodeReason.TooManyDead, message }
  }
  return undefined
}

/** Returns true if the operation has taken down a node that was not dead. Only then does its success depend on the rest of the cluster. */
export const hasDisrupted = ({ lock: { batches = 0, repairs = 0 } }: RunFacts): boolean => batches > repairs

/**
 * Returns true if the operation has taken down a working node. Unlike `hasDisrupted`, it also counts what a `kobe node
 * maintain` run did before it was resumed, because the resumed part may have no batch of its own.
 */
export const hasDisruptedService = (facts: RunFacts): boolean =>
  hasDisrupted(facts) || (facts.profile.countsEarlierParts && Boolean(facts.lock.done))

/** Returns true if the operation has only repaired dead nodes, or returns a group to its previous image or settings. */
export function isUndoing(facts: RunFacts): boolean {
  const { imageChanges = [] } = facts.observed.cluster.status ?? {}
  const isRollback =
    facts.profile.launchesMachines && imageChanges.some(({ group, from }) => facts.wanted.get(group)?.image === from)
  const isReturn = [...facts.wanted.keys()].some((group) => settingsReturnedTo(facts, group) !== undefined)
  return isRollback || isReturn || (facts.lock.repairs !== undefined && !hasDisrupted(facts))
}
