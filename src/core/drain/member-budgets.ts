/** The PodDisruptionBudgets with which Kobe protects leased pool members. They should not be relaxed to unblock a drain. */

import type { DisruptionBudget } from '../../api/builtin/policy.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { heldBy } from '../instance/holder.ts'

export const isMemberBudget = ({ metadata: { labels } }: DisruptionBudget): boolean =>
  labels?.[Label.managedBy] === OPERATOR_NAME && labels[Label.cluster] !== undefined

/** A member of another Kobe installation has no lease among `leases`. */
export function describeMemberBudget(
  { metadata: { labels } }: DisruptionBudget,
  leases: readonly ClusterLease[],
): string {
  const member = `protects the pool member ${labels?.[Label.cluster]}`
  const lease = leases.find((one) => heldBy(one) !== undefined && heldBy(one) === labels?.[Label.instanceUid])
  if (lease === undefined) return `${member} while it is leased: wait until its lease ends`
  const { metadata, spec, status } = lease
  const held = `lease ${metadata.name} of ${spec.requester.identity}, which expires at ${status?.expiresAt}`
  return `${member} for ${held}: wait for that, or have the lease released`
}
