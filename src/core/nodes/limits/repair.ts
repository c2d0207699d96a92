/**
 * Dead nodes. Repairing one costs no capacity, so it needs no healthy neighbours and no free budget. Local data, the
 * quorum of etcd and freezes still hold.
 */

import { parseDuration } from '../../../api/duration.ts'
import type { ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster.ts'
import { DEFAULT_DEAD_AFTER } from '../../../api/v1alpha1/node-group.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { ClusterNode } from '../model.ts'
import { runsCommands } from '../state/command.ts'
import { isInLedger, notInService } from '../state/ledger.ts'
import { isAutomatic } from '../state/operation.ts'
import { named, type Problem } from '../state/problem.ts'
import { hasFailedToJoin, momentOf, type RunFacts, replacementTarget } from '../state/run-facts.ts'
import { isReplace } from '../state/strategy.ts'

/** An upgrade repairs nothing: it needs every node. */
export function isDead(facts: RunFacts, member: ClusterNode): boolean {
  const { node, machine } = member
  if (node?.ready !== false || facts.lock.type === 'Upgrade' || !facts.observed.machinesKnown) return false
  if (machine === undefined || isNamed(facts, member) || isRolledBack(facts, member)) return true
  const since = node.conditions?.find(({ type }) => type === 'Ready')?.lastTransitionTime ?? node.createdAt
  const deadAfterMs = parseDuration(facts.spec.repair?.deadAfter ?? DEFAULT_DEAD_AFTER) ?? Number.POSITIVE_INFINITY
  return facts.now >= momentOf(since, Number.POSITIVE_INFINITY) + deadAfterMs
}

/** Whether the operation names this node explicitly. */
export function isNamed({ observed }: RunFacts, { name, machine }: ClusterNode): boolean {
  const { selector, nodes = selector?.names ?? [] } = observed.operation.spec
  return nodes.some((one) => one === name || one === machine?.name || one === machine?.id)
}

/** Whether the member has the last rotation's image, and this rotation returns to the previous image. */
export function isRolledBack(facts: RunFacts, member: ClusterNode): boolean {
  const change = facts.observed.cluster.status?.imageChanges?.find(({ group }) => group === member.group)
  if (change === undefined || change.to !== member.machine?.settings.image) return false
  return change.from === replacementTarget(facts, member).settings.image
}

/** `status.imageChanges` once this node is claimed. A rollback leaves the record as it is, since its later batches need it. */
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

/** Whether these nodes are dead, or replacements that never went into service. One that is still booting may be among them. */
export const isRepair = (facts: RunFacts, going: readonly ClusterNode[]): boolean =>
  going.every((member) => notInService(facts.observed, member) !== undefined) &&
  going.some((member) => isDead(facts, member) || (isReplace(facts.observed) && hasFailedToJoin(facts, member)))

const MAX_DOWN_SHARE = 0.2

/** Nodes that are down but not dead yet count too: in a partition, one of them is always the first. */
export function tooManyDead(facts: RunFacts): Problem | undefined {
  if (!isAutomatic(facts.observed.operation)) return undefined
  for (const [group, members] of facts.byGroup) {
    // Replacements that never became Ready point to their image, not to the network.
    const down = members.filter((member) => member.node?.ready === false && !isInLedger(facts.observed, member))
    if (down.length <= Math.max(1, members.length * MAX_DOWN_SHARE)) continue
    if (!down.some((member) => isDead(facts, member))) continue
    const advice = `check the network, then replace them with \`kobe node rotate ${facts.observed.cluster.metadata.name} --node <name>\``
    const message = `${down.length} of ${members.length} nodes of group ${group} are not Ready (${named(down)}), too many to repair unattended: ${advice}`
    return { reason: NodeReason.TooManyDead, message }
  }
  return undefined
}

/** Whether the operation has taken down a node that was not dead. Only then does its success depend on the rest of the cluster. */
export const hasDisrupted = ({ lock: { batches = 0, repairs = 0 } }: RunFacts): boolean => batches > repairs

/** Like `hasDisrupted`, but it includes the earlier parts of a resumed run, which may have no batch of its own. */
export const hasDisruptedService = (facts: RunFacts): boolean =>
  hasDisrupted(facts) || (runsCommands(facts) && Boolean(facts.lock.done))

/** Whether the operation has only repaired dead nodes, or returns a group to its previous image. */
export function isUndoing(facts: RunFacts): boolean {
  const { imageChanges = [] } = facts.observed.cluster.status ?? {}
  const isRollback =
    isReplace(facts.observed) && imageChanges.some(({ group, from }) => facts.wanted.get(group)?.image === from)
  return isRollback || (facts.lock.repairs !== undefined && !hasDisrupted(facts))
}
