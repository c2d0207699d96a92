/**
 * Returns why a node cannot be replaced safely, or undefined if it can. The operation skips and reports such nodes, and
 * still replaces the others.
 */

import type { ClusterNode } from '../model.ts'
import { isInLedger, scalingGroupOf } from '../state/ledger.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { holdsEtcd } from './quorum.ts'

export function cannotReplace(facts: RunFacts, member: ClusterNode): string | undefined {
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
