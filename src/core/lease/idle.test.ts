import { describe, expect, test } from 'vitest'
import { aLease, MINUTE, SECOND, T0 } from '../../../test/support/fixtures/builders.ts'
import { formatTimestamp as at } from '../../api/timestamp.ts'
import { idleDeadline, recordPauseMs, usedStatus } from './idle.ts'

const HOUR = 60 * MINUTE
const bound = (idleTimeout: string | undefined, lastHeartbeat?: number) =>
  aLease({
    phase: 'Bound',
    boundAt: at(T0),
    ...(lastHeartbeat === undefined ? {} : { lastHeartbeat: at(lastHeartbeat) }),
    ...(idleTimeout === undefined ? {} : { spec: { idleTimeout } }),
  })

/** Returns how long after binding the lease ends. The idle timeout defaults to 20 s. */
const ends = (stored: number, heard?: number, idleTimeout = '20s') => {
  const lease = bound(idleTimeout, T0 + stored)
  return idleDeadline(heard === undefined ? { lease } : { lease, heardAt: T0 + heard })! - T0
}

describe('a lease that is not used', () => {
  test('ends one idle timeout after its last sign of life, and never without one', () => {
    expect(idleDeadline({ lease: bound('20s') })).toBe(T0 + 20 * SECOND)
    expect(ends(7 * SECOND)).toBe(27 * SECOND)
    expect(idleDeadline({ lease: bound(undefined, T0 + SECOND), heardAt: T0 })).toBeUndefined()
    expect(idleDeadline({ lease: bound('soon') })).toBeUndefined()
  })

  test('has an idle timeout of at least four seconds, because activity is stored in whole seconds', () => {
    expect(ends(0, undefined, '1s')).toBe(4 * SECOND)
    expect(ends(0, undefined, '5s')).toBe(5 * SECOND)
  })

  test.each([
    ['stored with the delay that is usual: the end of its second', 7, 11, 28],
    ['stored by a clock that is an hour behind: a quarter before it was heard of', -3600, 11, 26],
    ['stored by a clock that is an hour ahead: when it was heard of', 3600, 11, 31],
  ])('the last sign of life was %s', (_, stored, heard, end) => {
    expect(ends(stored * SECOND, heard * SECOND)).toBe(end * SECOND)
  })
})

describe('use is stored', () => {
  test('a quarter of the idle timeout after the last sign of life, and at most five minutes after it', () => {
    expect(recordPauseMs(bound('20s'), 'us', T0)).toBe(5 * SECOND)
    expect(recordPauseMs(bound('1h'), 'us', T0)).toBe(5 * MINUTE)
    expect(recordPauseMs(bound('1s'), 'us', T0)).toBe(SECOND)
    expect(recordPauseMs(bound(undefined), 'other', T0)).toBe(5 * MINUTE)
  })

  test('a little later when somebody else keeps the lease alive too: one of them writes', () => {
    expect(recordPauseMs(bound('20s'), 'other', T0)).toBe(6.25 * SECOND)
  })

  test.each([
    ['at once when the last sign is old', 0, 30, 0],
    ['after the rest of the quarter', 2, 4, 3],
    ['after a quarter when the last sign has a clock that is ahead', 3600, 4, 5],
  ])('by who has not looked before: %s', (_, stored, now, pause) => {
    expect(recordPauseMs(bound('20s', T0 + stored * SECOND), 'earlier', T0 + now * SECOND)).toBe(pause * SECOND)
  })

  test('in whole seconds, and not twice in one', () => {
    const lease = bound('20s', T0)
    expect(usedStatus(lease, T0 + 900)).toBeUndefined()
    expect(usedStatus(lease, T0 + 1_900)).toEqual({ lastHeartbeat: at(T0 + SECOND) })
  })

  test('often enough: use that goes on keeps the lease, whatever the clocks say, though one write fails', () => {
    for (const idleTimeout of ['1s', '5s', '20s', '2m', '8h']) {
      for (const skew of [-HOUR, -3 * SECOND, 0, 3 * SECOND, HOUR]) {
        let heardAt = T0
        for (let write = 0; write < 8; write += 1) {
          const lease = bound(idleTimeout, heardAt + skew)
          const next = heardAt + 2 * recordPauseMs(lease, 'other', heardAt + skew)!
          expect(idleDeadline({ lease, heardAt })).toBeGreaterThan(next)
          heardAt = next
        }
      }
    }
  })
})
