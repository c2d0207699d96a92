/**
 * Limits how many members a failing pool creates. The backoff alone limits only how often it tries, and at a provider's
 * quota each attempt would start all of `maxConcurrentCreates` in vain.
 */

import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { CreationLimit } from '../../api/v1alpha1/cluster-pool.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Member } from './member.ts'

/** After this many consecutive creation failures, a pool limits its attempts. Without a usable member, it is Failing. */
export const FAILING_AFTER = 3
const FORGET_AFTER_MS = 30 * 60_000
/** So many members beyond the size show that there is no quota there any more. */
const GAINS_TO_END = 3

export const limitEndsAt = (limit: CreationLimit | undefined): number | undefined =>
  limit && (parseTimestamp(limit.lastFailureAt) ?? 0) + FORGET_AFTER_MS

/** Whether the member takes up room at the provider, or is about to. One that has failed to start does not. */
const takesRoom = ({ readySince, bucket }: Member): boolean => readySince !== undefined || bucket === 'creating'

interface LimitInput {
  readonly before: CreationLimit | undefined
  /** All members of the pool, whatever their template, without those that have just failed. */
  readonly members: readonly Member[]
  readonly consecutive: number
  readonly hasFreshFailure: boolean
  /** Whether a member has become Ready since the last failure. */
  readonly hasSucceeded: boolean
  readonly now: number
}

function afterTrial(limit: CreationLimit, members: readonly Member[]): CreationLimit | undefined {
  const { size, gained = 0 } = limit
  const trial = members.find(({ uid }) => uid === limit.trial)
  if (trial?.readySince !== undefined)
    return gained + 1 >= GAINS_TO_END
      ? undefined
      : omitUndefined<CreationLimit>({ ...limit, size: size + 1, gained: gained + 1, trial: undefined })
  if (trial !== undefined) return limit
  const newest = members.length > size ? members.reduce((a, b) => (a.index > b.index ? a : b)) : undefined
  return omitUndefined<CreationLimit>({ ...limit, trial: newest?.uid })
}

const STATE_AFTER_FAILURE = { Failing: 'Failing', Lifted: 'Returned', Returned: 'Returned' } as const

export function nextLimit({
  before,
  members: all,
  consecutive,
  hasFreshFailure,
  hasSucceeded,
  now,
}: LimitInput): CreationLimit | undefined {
  const members = all.filter(takesRoom)
  const known = now < (limitEndsAt(before) ?? 0) ? before : undefined
  const limit = known?.state === 'Failing' && hasSucceeded ? { ...known, state: 'Lifted' as const } : known
  if (hasFreshFailure && (consecutive >= FAILING_AFTER || limit?.state === 'Returned')) {
    return {
      size: members.length,
      state: STATE_AFTER_FAILURE[limit?.state ?? 'Failing'],
      lastFailureAt: formatTimestamp(now),
    }
  }
  return limit?.state === 'Returned' ? afterTrial(limit, members) : limit
}

/** Returns how many members may be created now. `members` are those of the pool, without the ones that are being given up. */
export function roomUnder(limit: CreationLimit | undefined, members: readonly Member[]): number {
  if (limit === undefined || limit.state === 'Lifted') return Number.POSITIVE_INFINITY
  return limit.size + 1 - members.filter(takesRoom).length
}
