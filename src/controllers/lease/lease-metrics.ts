/** Counts each lease transition seen in the cache once, regardless of the writer. */
import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { LeasePhase } from '../../api/v1alpha1/phases.ts'
import { memoize } from '../../base/memoize.ts'
import { isFromHttp } from '../../core/access/lease-grant.ts'
import { heldSeconds } from '../../core/lease/audit-fields.ts'
import { phaseOf } from '../../core/lease/lease-state.ts'
import { isQueued } from '../../core/lease/queue.ts'
import type { ControllerDeps } from '../deps.ts'
import type { OperatorMetrics } from '../metrics.ts'
import { PENDING } from './binder.ts'

const secondsSince = (text: string | undefined, now: number): number => {
  const then = text === undefined ? undefined : parseTimestamp(text)
  return then === undefined ? 0 : Math.max(0, (now - then) / 1000)
}

/**
 * Updates the metrics for a lease's change of phase. `after` is undefined if the lease was deleted, which counts as a
 * release if it was still active.
 */
export function observeLeaseMetrics(
  metrics: OperatorMetrics,
  before: ClusterLease,
  after: ClusterLease | undefined,
  now: number,
): void {
  const was = phaseOf(before)
  const is = after === undefined ? LeasePhase.Released : phaseOf(after)
  if (was === is || (was !== LeasePhase.Pending && was !== LeasePhase.Bound)) return
  countUse(metrics, before, was === LeasePhase.Bound ? heldSeconds(after ?? before, now) : 0)
  if (is === LeasePhase.Bound) bound(metrics, before, now)
  if (is === LeasePhase.Released) ended(metrics, before, 'released', now)
  if (is === LeasePhase.Expired) ended(metrics, before, 'expired', now)
}

/** Sets the age of each pool's oldest waiting lease. */
export function observeOldestPending({ metrics, caches, clock }: ControllerDeps): void {
  metrics.oldestPending.reset()
  for (const { metadata } of caches.pools.list()) {
    const waiting = caches.leases.byIndex(PENDING, metadata.name).filter(isQueued)
    const ages = waiting.map((lease) => secondsSince(lease.metadata.creationTimestamp, clock.now()))
    metrics.oldestPending.set(
      { profile: metadata.name },
      ages.reduce((oldest, age) => Math.max(oldest, age), 0),
    )
  }
}

/** A team can come from a claim that callers choose, such as a repository's name, so the number of series needs a limit. */
const MAX_TEAM_LABELS = 100
const OTHER_TEAMS = '(other)'

const labelledTeams = memoize((_metrics: OperatorMetrics) => new Set<string>())

/** Adds seconds to the use of a lease's team. Adding 0 creates the series, so that Prometheus sees its first increase. */
export function countUse(metrics: OperatorMetrics, lease: ClusterLease, seconds: number): void {
  const labelled = labelledTeams(metrics)
  const named = isFromHttp(lease) ? lease.spec.requester.team : undefined
  if (named !== undefined && labelled.size < MAX_TEAM_LABELS) labelled.add(named)
  const team = named !== undefined && labelled.has(named) ? named : OTHER_TEAMS
  metrics.leaseSeconds.inc({ profile: lease.spec.poolRef, team }, seconds)
}

function bound(metrics: OperatorMetrics, { metadata, spec }: ClusterLease, now: number): void {
  const profile = spec.poolRef
  const waited = secondsSince(metadata.creationTimestamp, now)
  metrics.claims.inc({ profile, event: 'bound' })
  metrics.claimBindDuration.observe({ profile }, waited)
  metrics.leaseQueueWait.observe({ profile, outcome: 'bound' }, waited)
}

function ended(metrics: OperatorMetrics, lease: ClusterLease, outcome: 'released' | 'expired', now: number): void {
  const profile = lease.spec.poolRef
  metrics.claims.inc({ profile, event: outcome })
  if (lease.status?.phase === 'Bound') {
    metrics.leaseHold.observe({ profile, outcome }, secondsSince(lease.status.boundAt, now))
    return
  }
  const wait = outcome === 'expired' ? 'expired' : 'cancelled'
  metrics.leaseQueueWait.observe({ profile, outcome: wait }, secondsSince(lease.metadata.creationTimestamp, now))
}
