import type { Batch, BatchNode } from '../../../api/v1alpha1/managed-cluster.ts'
import type { ClusterNode, NodeFacts } from '../model.ts'
import { differs, type RunFacts } from './run-facts.ts'
import { isSuspect } from './suspect.ts'

/**
 * Returns true if the node has a new boot ID. Its Ready condition proves nothing, because it may be left over from
 * before the stop. For a user's command, the command's stage decides instead.
 */
export function hasRestarted(entry: BatchNode, { type, node, machine }: ClusterNode): boolean {
  if (machine?.command !== undefined) return machine.command.stage === 'Back' || machine.command.stage === 'Done'
  return type !== 'etcd' && node !== undefined && node.bootId !== entry.bootId
}

/**
 * Returns true if the node is still running as it was before its batch. Changed settings show that the machine was
 * stopped. A plain restart changes none, so the batch's record of the stop is checked too.
 */
export const neverWentDown = (facts: RunFacts, entry: BatchNode, member: ClusterNode): boolean =>
  member.machine?.state === 'Running' &&
  !hasRestarted(entry, member) &&
  entry.restoring !== true &&
  entry.upgrade === undefined &&
  entry.stopped !== true &&
  (facts.profile.recordsRestarts || isSuspect(member) || !facts.profile.rollsGroups || differs(facts, member))

export const isHeld = (node: NodeFacts): boolean =>
  !node.keepsCordon &&
  (node.mark !== undefined ||
    node.cordon === 'ours' ||
    (node.guards?.loadBalancers === 'ours' && !node.guards.excludedFor))

/** Returns the name of the node that only lends the trial pod, if the batch is such a loan. */
export const lenderOf = (batch: Batch | undefined): string | undefined => batch?.nodes.find(({ lends }) => lends)?.name

/** Returns the entries of the nodes that are having their turn. A lender has none, and may have had its own already. */
export const turnsOf = (batch: Batch | undefined): BatchNode[] => batch?.nodes.filter(({ lends }) => !lends) ?? []

/** Returns true if the node's turn has ended without its change, so that only its cleanup is left. */
export const isStaying = ({ failed, skipped, withdrawn }: BatchNode): boolean =>
  (failed ?? skipped ?? withdrawn) !== undefined

/**
 * Returns the node of an entry whose machine is to go, or undefined once it is gone. The machine ID is compared too,
 * because a cloud may give the old node's name to another machine.
 */
export function oldMemberOf({ byName }: RunFacts, { name, machineId }: BatchNode): ClusterNode | undefined {
  const member = byName.get(name)
  return member?.machine === undefined || member.machine.id === machineId ? member : undefined
}

/** Returns true if the provider may already have been asked to stop, upgrade or terminate the node. */
export const isGoingDown = (entry: BatchNode | undefined): boolean =>
  (entry?.upgrade ?? entry?.stopRequestedAt ?? entry?.terminateRequestedAt) !== undefined
