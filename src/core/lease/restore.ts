/**
 * A lease whose status was edited back to Pending has had its cluster, and its kubeconfig is in use. It gets that cluster
 * back or ends; it never gets another one behind the same kubeconfig.
 */
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import type { LeaseBinding } from '../../api/v1alpha1/lease-binding.ts'
import { InstancePhase, LeasePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { boundStatus, leaseStatusOf } from './lease-status.ts'
import type { LeaseObserved } from './observed.ts'
import { end, type LeaseStep, leaseNote } from './step.ts'

/** Returns undefined if the Pending lease was never bound. */
export function restoreBinding(observed: LeaseObserved, now: number): LeaseStep | undefined {
  const { lease, bound, connectTokenExists } = observed
  const before = leaseStatusOf(lease)
  // The binding is only half done, or has not begun. No kubeconfig exists before the token does.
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

/** The TTL runs from the first binding and extensions stay spent. The idle timer starts again. */
function restoredStatus(
  observed: LeaseObserved,
  binding: LeaseBinding,
  boundAt: string | undefined,
  now: number,
): LeaseStatus {
  const { expiresAt, extensionsCount } = leaseStatusOf(observed.lease)
  const status = { ...boundStatus(observed, binding, parseTimestamp(boundAt) ?? now), extensionsCount }
  if (expiresAt) status.expiresAt = expiresAt
  if (observed.lease.spec.idleTimeout !== undefined) status.lastHeartbeat = formatTimestamp(now)
  return status
}

export const restoredNote = (instance: string) =>
  leaseNote(
    { reason: Reason.StatusChanged, message: `its status was not bound to ${instance}; restored from the instance` },
    'Warning',
  )
