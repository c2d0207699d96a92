/**
 * Tells the holder of an ended lease why its requests are refused. A plain 401 would not do, because kubectl hides its
 * message. The lease's token is deleted when the lease ends, so the lease keeps a digest of it, which identifies the
 * holder but grants no access.
 */

import { hash } from 'node:crypto'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import { isActive, isOver, phaseOf } from '../../core/lease/lease-state.ts'
import { endedByOperator, whyEnded } from '../../core/lease/trouble.ts'
import type { LeaseStore } from '../leases/lease-store.ts'
import type { Refusal } from './status-body.ts'

const digestOn = (lease: ClusterLease | undefined): string | undefined =>
  lease !== undefined && isOver(lease) ? lease.metadata.annotations?.[Annotation.revokedToken] : undefined

/** Reports whether `token` is the revoked token of an ended lease. Only digests are compared, so timing reveals nothing about the token. */
export const isRevokedToken = (lease: ClusterLease, token: string): boolean => digestOn(lease) === hash('sha256', token)

/** Returns a function that finds an ended lease by its revoked token, for clients that drop the lease's name from the path. */
export function createRevokedIndex(
  store: Pick<LeaseStore, 'list' | 'peek' | 'onAnyChange'>,
): (token: string) => ClusterLease | undefined {
  const digests = new Map<string, string>()
  const names = new Map<string, string>()
  const update = (name: string): void => {
    names.delete(digests.get(name) ?? '')
    digests.delete(name)
    const digest = digestOn(store.peek(name))
    if (digest === undefined) return
    digests.set(name, digest)
    names.set(digest, name)
  }
  for (const { metadata } of store.list()) update(metadata.name)
  store.onAnyChange(update)
  return (token) => {
    const name = names.get(hash('sha256', token))
    return name === undefined ? undefined : store.peek(name)
  }
}

const NEXT = 'Lease a new cluster with `kobe lease`'

/** Returns the refusal for a lease that cannot be used now. */
export function unusableRefusal(lease: ClusterLease): Refusal {
  const name = lease.metadata.name
  const phase = phaseOf(lease)
  if (phase === 'Expired' || (isActive(lease) && phase === 'Bound')) {
    return { status: 410, message: `${name} has expired (${lease.status?.expiresAt}). ${NEXT}`, outcome: 'expired' }
  }
  // A lease that the operator has ended gets 410 rather than 409, because clients take a 409 for a conflict and retry.
  return endedByOperator(lease)
    ? { status: 410, message: `${name} has ended: ${whyEnded(lease)?.message}. ${NEXT}`, outcome: 'phase_not_bound' }
    : { status: 409, message: `${name} is not active (phase ${phase}). ${NEXT}`, outcome: 'phase_not_bound' }
}
