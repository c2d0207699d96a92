/** Decides whether a lease is still entitled to the instance whose status names it. */

import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { InstancePhase, LeasePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { phaseOf } from '../lease/lease-state.ts'
import { leaseUidOf } from './holder.ts'
import type { Cause } from './instance-status.ts'

/**
 * Reports whether the lease is still entitled to the instance. A Pending lease can be, because the lease controller
 * will finish its half-written binding.
 */
export const leaseHolds = (instance: ClusterInstance, lease: ClusterLease): boolean =>
  endOfUse(instance, lease) === undefined

/** Returns why the lease no longer holds the instance, or undefined if it still does. */
export function endOfUse(instance: ClusterInstance, lease: ClusterLease): Cause | undefined {
  const name = lease.metadata.name
  const phase = phaseOf(lease)
  if (lease.metadata.uid !== leaseUidOf(instance)) {
    return { reason: Reason.LeaseVanished, message: `lease ${name} was replaced by another of the same name` }
  }
  if (phase === LeasePhase.Expired) return { reason: Reason.Expired, message: `lease ${name} has expired` }
  if (phase !== LeasePhase.Bound && phase !== LeasePhase.Pending) {
    return { reason: Reason.Released, message: `lease ${name} is ${phase}` }
  }
  if (lease.metadata.deletionTimestamp !== undefined) {
    return { reason: Reason.Released, message: `lease ${name} is being deleted` }
  }
  if (getsBindingBack(instance, lease)) return undefined
  if (!lease.status?.binding || lease.status.binding.bindingId !== instance.status?.binding?.bindingId) {
    return { reason: Reason.BindingUnverified, message: `lease ${name} is bound to another instance` }
  }
  return undefined
}

/**
 * Reports whether the lease has lost its `status.binding` and will have it restored from this instance. That is not the
 * case if the lease names another instance.
 */
function getsBindingBack({ metadata, status }: ClusterInstance, lease: ClusterLease): boolean {
  const { binding, clusterName } = lease.status ?? {}
  if (binding) return false
  if (clusterName) return clusterName === metadata.name
  return status?.phase === InstancePhase.Leased && status.binding?.lease.uid === lease.metadata.uid
}
