/** Lists the upcoming deadlines of a lease, which the `explain` and `plan` commands show. */

import { parseTimestamp } from '../../api/timestamp.ts'
import { LeasePhase } from '../../api/v1alpha1/phases.ts'
import { plural } from '../../base/plural.ts'
import { longestLifeMs } from '../access/ttl.ts'
import { isAcknowledged, isOwedReceipt } from '../cleanup/receipt.ts'
import { diagnosticsDue } from './diagnostics.ts'
import { collectDeadline, idleDeadline, idleTimeoutOf } from './idle.ts'
import { DEFAULT_MAX_EXTENSIONS, expiryOf, leaseStatusOf } from './lease-status.ts'
import type { LeaseObserved } from './observed.ts'
import { queueDeadline } from './queue-deadline.ts'
import { retainedUntil } from './terminal.ts'

export const LEASE_MOMENTS = [
  /** The time at which a queued lease expires if it is still waiting. */
  'QueueTimeout',
  /** The time at which a pool whose members fail to start tries again. */
  'NextAttempt',
  /** The time at which a Bound lease ends, unless it is extended. */
  'Expires',
  /** The time at which a Bound lease is released for inactivity. */
  'IdleTimeout',
  /** The latest time to which a Bound lease can be extended. */
  'LatestEnd',
  /** The time at which an ended lease's cluster is recycled, even if its diagnostics are unfinished. */
  'DiagnosticsTimeout',
  /** The time at which an ended lease is deleted. */
  'Removed',
] as const
export type LeaseMomentKind = (typeof LEASE_MOMENTS)[number]

interface LeaseMoment {
  readonly kind: LeaseMomentKind
  /** The deadline, in epoch milliseconds. */
  readonly at: number
  /** A sentence that says what happens at the deadline. */
  readonly message: string
}

/** Returns the future deadlines, soonest first. `now` is epoch milliseconds. */
export function leaseMoments(observed: LeaseObserved, now: number): readonly LeaseMoment[] {
  return momentsOf(observed, now)
    .filter(({ at }) => at > now)
    .sort((left, right) => left.at - right.at)
}

function momentsOf(observed: LeaseObserved, now: number): LeaseMoment[] {
  const { phase } = leaseStatusOf(observed.lease)
  if (phase === LeasePhase.Pending) return ofPending(observed, now)
  return phase === LeasePhase.Bound ? ofBound(observed) : ofEnded(observed, now)
}

/** Returns a list with one deadline, or an empty list if `at` is undefined. */
const moment = (kind: LeaseMomentKind, at: number | undefined, message: string): LeaseMoment[] =>
  at === undefined ? [] : [{ kind, at, message }]

function ofPending(observed: LeaseObserved, now: number): LeaseMoment[] {
  const { pool } = observed
  const next = parseTimestamp(pool?.status?.nextAttemptAt)
  return [
    ...moment('QueueTimeout', queueDeadline(observed, now), 'the lease expires if it is still waiting then'),
    ...moment('NextAttempt', next, 'the pool tries again to create members'),
  ]
}

function ofBound(observed: LeaseObserved): LeaseMoment[] {
  const { lease, pool, policy, refusal } = observed
  const { boundAt, extensionsCount } = leaseStatusOf(lease)
  const most = refusal === undefined ? (policy?.maxExtensions ?? DEFAULT_MAX_EXTENSIONS) : 0
  const left = Math.max(0, most - extensionsCount)
  const start = parseTimestamp(boundAt)
  const longestMs = longestLifeMs(pool, policy?.maxTtlMs)
  const latest = start === undefined || longestMs === undefined ? undefined : start + longestMs
  const extensions = left === 0 ? 'it cannot be extended any more' : `it can be extended ${plural(left, 'more time')}`
  return [
    ...moment('Expires', expiryOf(observed), `the lease expires; ${extensions}`),
    ...moment(
      'IdleTimeout',
      idleDeadline(observed),
      `the lease is released unless it is used before (idleTimeout ${idleTimeoutOf(lease)})`,
    ),
    ...moment('IdleTimeout', collectDeadline(observed), 'the lease is released unless its client collects it before'),
    ...moment('LatestEnd', left === 0 ? undefined : latest, 'no extension moves the end past this'),
  ]
}

function ofEnded(observed: LeaseObserved, now: number): LeaseMoment[] {
  const { lease, pool } = observed
  if (isOwedReceipt(lease) && !isAcknowledged(lease)) return []
  const due = diagnosticsDue(lease, pool, now)
  return [
    ...moment('DiagnosticsTimeout', due, 'the cluster is recycled then, whatever became of its diagnostics'),
    ...moment('Removed', retainedUntil(observed), `the lease is removed; until then it can be read why it ended`),
  ]
}
