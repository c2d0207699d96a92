/** Decides when a queued lease gives up: at its pool's timeout, or some time after it has stalled. */
import { parseTimestamp } from '../../api/timestamp.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { earliest } from '../../base/earliest.ts'
import { resolvePoolOptions } from '../pool/resolve-options.ts'
import { isClientSilent } from './idle.ts'
import type { LeaseCause } from './lease-status.ts'
import type { LeaseObserved } from './observed.ts'

/** How long a lease waits for a pool that does not exist. This is long enough for manifests to be applied in any order. */
const POOL_MISSING_TIMEOUT_MS = 300_000
/** How long a lease waits while its AccessPolicy refuses it. This is long enough to replace or fix the policy. */
const NOT_ALLOWED_TIMEOUT_MS = 300_000
/**
 * How long a request is passed over for its client's silence before it ends. If Kobe itself was suspended or cut off,
 * the client's next wait arrives within this time, and the request keeps its place.
 */
const PASSED_OVER_MS = 15_000

/** Returns when a queued lease times out, in epoch milliseconds, or undefined if it never does. */
export function queueDeadline(observed: LeaseObserved, now: number): number | undefined {
  return earliest(queueTimeoutAt(observed), stallEnd(observed, now))
}

/** Returns when a lease that is refused or passed over times out. The time runs from when its Stalled condition was set. */
function stallEnd(observed: LeaseObserved, now: number): number | undefined {
  const { lease, refusal } = observed
  const stalled = findCondition(lease.status?.conditions, ConditionType.Stalled)
  const since = parseTimestamp(stalled?.lastTransitionTime)
  if (since === undefined) return undefined
  if (stalled?.reason === Reason.ClientSilent && isClientSilent(observed, now)) return since + PASSED_OVER_MS
  return refusal === undefined ? undefined : since + NOT_ALLOWED_TIMEOUT_MS
}

export function queueTimeoutAt({ lease, pool }: Pick<LeaseObserved, 'lease' | 'pool'>): number | undefined {
  const created = parseTimestamp(lease.metadata.creationTimestamp)
  const timeout = pool === undefined ? POOL_MISSING_TIMEOUT_MS : resolvePoolOptions(pool.spec, 1).queueTimeoutMs
  return created === undefined || timeout === undefined ? undefined : created + timeout
}

/** Returns why a lease that has reached its `queueDeadline` ends. */
export function whyTimedOut(observed: LeaseObserved, now: number): LeaseCause {
  const { lease, refusal } = observed
  if (refusal !== undefined) return { reason: Reason.NotAllowed, message: refusal }
  if (isClientSilent(observed, now))
    return { reason: Reason.ClientSilent, message: 'the client that waited for it was silent for over a minute' }
  return {
    reason: Reason.QueueTimeout,
    message: ['waited in the queue for too long', lease.status?.message].filter(Boolean).join(': '),
  }
}
