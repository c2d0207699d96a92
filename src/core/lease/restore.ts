/**
 * Handles a bound lease whose status was edited back to Pending. Its kubeconfig is already in use, so the lease either
 * gets the same cluster back or ends. It never gets a different cluster behind the same kubeconfig.
 */

import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import type { LeaseBinding } from '../../api/v1alpha1/lease-binding.ts'
import { InstancePhase, LeasePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { idleTimeoutOf } from './idle.ts'
import { boundStatus, leaseStatusOf } from './lease-status.ts'
import type { LeaseObserved } from './observed.ts'
import { end, type LeaseStep, leaseNote } from './step.ts'

/**
 * Handles a lease whose status says Pending although it was already given a cluster. The returned step sets the lease
 * back to Bound if that cluster is still leased to it, and otherwise ends the lease. Returns undefined if nothing shows
 * that the lease was ever bound.
 */
export function restoreBinding(observed: LeaseObserved, now: number): LeaseStep | undefined {
  const { lease, bound, connectTokenExists } = observed
  const before = leaseStatusOf(lease)
  // Without `boundAt`, a lease counts as never bound if its binding is still in progress or it has no token yet. No
  // kubeconfig can exist without the token.
  if (!before.boundAt && (before.binding || observed.isBinding || !connectTokenExists)) return undefined
  const { binding, phase, stateSince } = (bound.state === 'found' && bound.instance.status) || {}
  const isNamed = binding?.lease.uid === lease.metadata.uid
  if (isNamed && phase === InstancePhase.Leased) {
    const status = restoredStatus(observed, binding, before.boundAt || stateSince, now)
    return { status, notes: [restoredNote(binding.instance.name)] }
  }
  const wasBound = Boolean(before.boundAt) || isNamed
  const message = 'its status was changed back to Pending, and the cluster that it had is gone'
  return wasBound ? end(observed, LeasePhase.Released, { reason: Reason.InstanceVanished, message }, now) : undefined
}

/**
 * Returns the Bound status of a restored lease. The TTL still runs from the original binding, and used extensions still
 * count. The idle timer starts again.
 */
function restoredStatus(
  observed: LeaseObserved,
  binding: LeaseBinding,
  boundAt: string | undefined,
  now: number,
): LeaseStatus {
  const { expiresAt, extensionsCount } = leaseStatusOf(observed.lease)
  const status = { ...boundStatus(observed, binding, parseTimestamp(boundAt) ?? now), extensionsCount }
  if (expiresAt) status.expiresAt = expiresAt
  if (idleTimeoutOf(observed.lease) !== undefined) status.lastHeartbeat = formatTimestamp(now)
  return status
}

export const restoredNote = (instance: string) =>
  leaseNote(
    { reason: Reason.StatusChanged, message: `its status was not bound to ${instance}; restored from the instance` },
    'Warning',
  )
