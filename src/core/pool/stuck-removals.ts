/** Finds the members that cannot be removed, and that keep a pool at its member limit from creating others. */
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { plural } from '../../base/plural.ts'
import type { Note } from '../plan.ts'
import type { PoolFacts } from './facts.ts'
import { type Member, placesOf } from './member.ts'

/** How long a removal may fail before the pool is Stalled. Kobe retries it, and one failure needs nobody's attention. */
const RETRY_GRACE_MS = 60_000

const hasFailed = ({ notice }: Member): boolean =>
  notice?.reason === Reason.DestroyFailed || notice?.reason === Reason.WaitingForFinalizer

const hopelessAt = (member: Member, { options }: PoolFacts): number =>
  member.since + (hasFailed(member) ? Math.min(RETRY_GRACE_MS, options.creatingTimeoutMs) : options.creatingTimeoutMs)

const isFull = ({ members, options }: PoolFacts): boolean => placesOf(members, options.ceiling) >= options.ceiling

/** Reports that a pool is at its limit, and that some of its places are taken by members whose removal is stuck. */
export function placesBlocked(facts: PoolFacts): Note | undefined {
  const { by, options, now } = facts
  const stuck = by.recycling.filter((member) => hasFailed(member) || now > hopelessAt(member, facts))
  const [first] = stuck
  if (first === undefined || !isFull(facts)) return undefined
  const count = plural(stuck.length, 'member that cannot be removed counts', 'members that cannot be removed count')
  const cause = first.notice?.message ?? `not destroyed after ${options.creatingTimeoutMs / 1000} s`
  const message = `${count} against the limit of ${options.ceiling}; ${first.name}: ${cause}`
  return { reason: Reason.RecyclingStuck, message, level: 'Warning' }
}

/** Returns the cause that stalls a pool which needs a member, and whose every place is blocked for good. */
export function stalledByRemovals(facts: PoolFacts): Note | undefined {
  const deadlines = removalDeadlines(facts)
  return deadlines.length > 0 && deadlines.every((at) => facts.now >= at) ? placesBlocked(facts) : undefined
}

/** Returns when each member counts as stuck for good, if the pool is full of members that are being removed. */
export function removalDeadlines(facts: PoolFacts): number[] {
  const { by, members, options, queueDepth, observed } = facts
  const needsMember = options.warm + queueDepth > 0 && observed.pool.metadata.deletionTimestamp === undefined
  return needsMember && by.recycling.length === members.length && isFull(facts)
    ? members.map((member) => hopelessAt(member, facts) + 1)
    : []
}
