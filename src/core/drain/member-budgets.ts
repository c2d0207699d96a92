/**
 * Recognizes and describes the PodDisruptionBudgets with which Kobe protects leased pool members. Users should not be
 * advised to relax these to unblock a drain.
 */

import type { DisruptionBudget } from '../../api/builtin/policy.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { heldBy } from '../instance/holder.ts'

export const isMemberBudget = ({ metadata: { labels } }: DisruptionBudget): boolean =>
  labels?.[Label.managedBy] === OPERATOR_NAME && labels[Label.cluster] !== undefined

/**
 * Describes which pool member and lease the budget protects, and how to proceed. The lease is not named if it is
 * missing from `leases`, as it is for a member of another Kobe installation.
 */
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
