import type { BatchNode } from '../../../api/v1alpha1/managed-cluster.ts'
import type { ClusterNode, NodeFacts } from '../model.ts'
import { isRestart } from './restart.ts'
import { differs, type RunFacts } from './run-facts.ts'
import { isSuspect } from './suspect.ts'

/** Only a new boot ID proves a restart; Ready may be left over from before the stop. A user's command has its own proof. */
export function hasRestarted(entry: BatchNode, { type, node, machine }: ClusterNode): boolean {
  if (machine?.command !== undefined) return machine.command.stage === 'Back' || machine.command.stage === 'Done'
  return type !== 'etcd' && node !== undefined && node.bootId !== entry.bootId
}

/** Changed settings prove that the machine was stopped. A plain restart changes none, so the batch records its stop. */
export const neverWentDown = (facts: RunFacts, entry: BatchNode, member: ClusterNode): boolean =>
  member.machine?.state === 'Running' &&
  !hasRestarted(entry, member) &&
  entry.restoring !== true &&
  entry.upgrade === undefined &&
  entry.stopped !== true &&
  (isRestart(facts) || isSuspect(member) || facts.lock.type !== 'Rollout' || differs(facts, member))

export const isHeld = (node: NodeFacts): boolean =>
  !node.keepsCordon &&
  (node.mark !== undefined ||
    node.cordon === 'ours' ||
    (node.guards?.loadBalancers === 'ours' && !node.guards.excludedFor))
