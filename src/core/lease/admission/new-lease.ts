/** Builds the ClusterLease for a request. */
import { formatDuration, parseDuration } from '../../../api/duration.ts'
import type { ClusterLease, ClusterLeaseInput } from '../../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../../api/v1alpha1/cluster-pool.ts'
import { Annotation, Finalizer, Label } from '../../../api/v1alpha1/labels.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { requesterOf } from '../../access/principal.ts'
import { maxTtlMs } from '../../access/rule.ts'
import { effectiveTtlMs } from '../../access/ttl.ts'
import type { LeaseRequest } from './request.ts'
import { requesterHash } from './requester-hash.ts'

export const grantedTtlMs = ({ ttlMs, principal }: LeaseRequest, pool: ClusterPool): number =>
  effectiveTtlMs(ttlMs, pool, maxTtlMs(principal.rule))

export interface NewLease {
  readonly request: LeaseRequest
  readonly pool: ClusterPool
  readonly name: string
  readonly namespace: string
  readonly admissionId: string
}

/**
 * Builds the ClusterLease for an admitted request. A lease with a verified cleanup is created with its finalizer, so
 * that it cannot disappear before its receipt is issued. The operator writes the status later, and a lease without a
 * status counts as Pending.
 */
export function newLease({ request, pool, name, namespace, admissionId }: NewLease): ClusterLeaseInput {
  const { principal, alias, metadata, idleTimeout, diagnostics, idempotency, source } = request
  return {
    metadata: omitUndefined({
      name,
      namespace,
      finalizers: request.cleanupMode === 'VerifiedDestroy' ? [Finalizer.leaseCleanup] : undefined,
      annotations: { [Annotation.admission]: admissionId },
      labels: omitUndefined({
        [Label.profile]: request.pool,
        [Label.requesterHash]: requesterHash(principal.identity),
        [Label.alias]: alias,
        [Label.idempotencyKey]: idempotency?.keyHash.slice(0, 32),
      }),
    }),
    spec: omitUndefined({
      poolRef: request.pool,
      ttl: formatDuration(grantedTtlMs(request, pool)),
      requester: requesterOf(principal),
      priority: principal.rule.priority,
      cleanupMode: request.cleanupMode,
      allowStale: request.allowStale,
      idleTimeout,
      awaited: request.awaited,
      diagnostics,
      alias,
      metadata,
      from: source && { name: source.metadata.name, uid: source.metadata.uid },
      idempotency,
    }),
  }
}

/** Whether the TTL of a lease is less than what was asked for. */
export function isClamped(request: LeaseRequest, lease: ClusterLease): boolean {
  return request.ttlMs !== undefined && (parseDuration(lease.spec.ttl) ?? 0) < request.ttlMs
}
