/** Finds in a usage record what no size setting can mend: a timeout that members outlast, and a size at which they fail. */
import { startSecondsOf } from './figures.ts'
import type { UsageRecord } from './record.ts'

/** So many members, and this share of all, must have timed out. Fewer may have hung for another reason. */
const TIMEOUT_EVIDENCE = { members: 3, share: 0.1 }
const MIN_FAILURES_AT_QUOTA = 5

/** Members that timed out sooner do not count, so the finding ends as soon as the timeout has been raised. */
export function outlastsTimeout({ members }: UsageRecord, timeoutSeconds: number): boolean {
  const late = members.filter(
    (member) =>
      member.waste === 'TimedOut' &&
      startSecondsOf(member) <= timeoutSeconds + 60 &&
      startSecondsOf(member) >= timeoutSeconds,
  )
  return late.length >= Math.max(TIMEOUT_EVIDENCE.members, members.length * TIMEOUT_EVIDENCE.share)
}

/** Returns the most members that the pool has had, if several more were tried at that size and none has worked. */
export function sizeOfFailures({ members, leases }: UsageRecord, now: number): number | undefined {
  const worked = members.filter(({ readyAt }) => readyAt !== undefined)
  const spans = [
    ...worked.map(({ createdAt, endedAt = now }) => [createdAt, endedAt] as const),
    ...leases.flatMap(({ boundAt, endedAt = now }) => (boundAt === undefined ? [] : [[boundAt, endedAt] as const])),
  ]
  const failures = members.filter(({ waste }) => waste === 'Failed').map(({ endedAt = now }) => [endedAt, 0] as const)
  // Within one second, the ends come first, so that a member and the lease that takes it do not count as two.
  const events = [
    ...spans.flatMap(
      ([from, to]) =>
        [
          [from, 1],
          [to, -1],
        ] as const,
    ),
    ...failures,
  ].sort((a, b) => a[0] - b[0] || a[1] - b[1])
  let [size, most, failed] = [0, 0, 0]
  for (const [, change] of events) {
    size += change
    if (size > most) [most, failed] = [size, 0]
    if (change === 0 && size === most) failed += 1
  }
  return failed >= MIN_FAILURES_AT_QUOTA && most > 0 ? most : undefined
}
