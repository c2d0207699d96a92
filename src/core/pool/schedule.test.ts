import { describe, expect, test } from 'vitest'
import { aPool, observedPool, scaling, T0 } from '../../../test/support/fixtures/builders.ts'
import type { PoolSpec, PoolStatus } from '../../api/v1alpha1/cluster-pool.ts'
import { findCondition } from '../../api/v1alpha1/conditions.ts'
import { poolAttention } from '../attention/pools.ts'
import { replay } from '../usage/replay.ts'
import { planPool } from './plan-pool.ts'
import { optionsInForce } from './resolve-options.ts'
import { previewEdit } from './revisions/preview.ts'
import { describeSchedule, lineInForce, scheduledSizes } from './schedule.ts'

// T0 is a Monday at 12:00 UTC.
const noon = (size: number, timeZone?: string) => ({
  start: '11:00',
  end: '13:00',
  size,
  ...(timeZone && { timeZone }),
})
const observed = (spec: Partial<PoolSpec>, status?: PoolStatus) =>
  observedPool({ pool: aPool(spec, status && { status }) })
const statusOf = (spec: Partial<PoolSpec>, status?: PoolStatus) => planPool(observed(spec, status), T0).status
const noticeOf = ({ conditions }: PoolStatus) => findCondition(conditions, 'Notice')?.message

describe('a schedule', () => {
  test.each([
    ['the largest of overlapping windows', [noon(5), noon(20), noon(7)], 20],
    ['a window that is smaller than the size', [noon(0)], 0],
    ['no window that is closed in its time zone', [noon(9, 'Asia/Tokyo')], 2],
  ])('puts in force %s, which the limit of a fixed pool follows', (_title, schedule, size) => {
    const spec = { size: 2, schedule }
    const options = optionsInForce(aPool(spec, { status: statusOf(spec) }))
    expect(options).toMatchObject({ warm: size, floor: size, ceiling: size + 10 })
  })

  test.each([
    ['the largest open window', [noon(5), noon(7, 'Asia/Tokyo'), noon(7)], 2],
    ['the other times', [noon(2, 'Asia/Tokyo')], 1],
    ['a window that it fills for', [{ start: '12:01', end: '13:00', size: 9 }], 0],
  ])('marks as in force %s', (_title, schedule, index) => {
    const spec = { size: 2, schedule }
    expect(lineInForce(aPool(spec, { status: statusOf(spec) }), T0)).toBe(index)
  })

  test('says what a window above maxClusters gets', () => {
    const { spec } = aPool({ size: 2, maxClusters: 4, schedule: [noon(8)] })
    expect(describeSchedule(spec)[0]).toBe('8 every day from 11:00 to 13:00 in UTC (limited to 4 by spec.maxClusters)')
  })

  test('names a window with an unknown time zone, and one above maxClusters', () => {
    const status = statusOf({ size: 2, maxClusters: 4, schedule: [noon(9, 'Mars/Olympus'), noon(5)] })
    expect(status.schedule?.size).toBe(5)
    expect(noticeOf(status)).toMatch(
      /schedule.0. has no effect: its time zone.*schedule.1..size is 5, but spec.maxClusters/,
    )
  })

  test.each(['BST', 'ist', 'PST'])('does not take the abbreviation %s for a time zone', (zone) => {
    const status = statusOf({ size: 2, schedule: [noon(9, zone), noon(3, 'UTC'), noon(4, 'GMT')] })
    expect(status.schedule?.size).toBe(4)
    expect(noticeOf(status)).toContain(`its time zone ${zone} is unknown`)
  })

  test('with an unknown time zone gets a warning from a diff, which does not promise the window', () => {
    const { notes, warnings } = previewEdit(
      observed({ size: 2 }),
      observed({ size: 2, schedule: [noon(5, 'Europe/Berln')] }),
      T0,
    )
    expect(warnings).toEqual([expect.stringContaining('its time zone Europe/Berln is unknown')])
    expect(notes).toEqual([expect.stringContaining('in Europe/Berln (no effect: unknown time zone)'), warnings?.[0]])
  })

  test.each(['SpecIgnored', 'AllLeased'])(
    'with an unknown time zone needs attention once if the notice is %s',
    (reason) => {
      const spec = { size: 2, schedule: [noon(5, 'Europe/Berln')] }
      const status = statusOf(spec)
      const conditions = (status.conditions ?? []).map((one) => (one.type === 'Notice' ? { ...one, reason } : one))
      expect(poolAttention(aPool(spec, { status: { ...status, conditions } }), () => [])).toMatchObject([
        { severity: 'warning', reason: 'SpecIgnored', cause: expect.stringContaining('Europe/Berln') },
      ])
    },
  )

  test('is shown by a diff, and rolls nothing', () => {
    expect(previewEdit(observed({ size: 2 }), observed({ size: 2, schedule: [noon(5)] }), T0)).toMatchObject({
      rolls: false,
      notes: [
        'the schedule keeps this many members Ready: 5 every day from 11:00 to 13:00 in UTC; 2 at other times',
        'the number of Ready members changes from 2 to 5',
      ],
    })
  })

  test('is followed by the replay of a day', () => {
    const pool = aPool(
      { size: 0, schedule: [noon(2)] },
      { status: { ...statusOf({}), schedule: { size: 2, startSeconds: 10 } } },
    )
    const from = T0 / 1000 - 6 * 3600
    const to = T0 / 1000 + 6 * 3600
    const sizes = scheduledSizes(pool, 4, { start: from * 1000, end: to * 1000 }) ?? []
    const jobs = [from + 60, T0 / 1000].map((at) => ({ at, seconds: 1 }))
    const demand = { from, to, jobs, heldUntil: [], startSeconds: 10, recycleSeconds: 0, sizes }
    const { waits, idleSeconds } = replay(demand, optionsInForce(pool, 4))
    expect([waits, Math.round(idleSeconds / 3600)]).toEqual([[10, 0], 4])
  })
})

test('a size that scaling overrides gets a notice once it is changed, until it is removed', () => {
  const sized = (size: number) => ({ size, scaling: scaling() })
  const first = statusOf(sized(5))
  const changed = statusOf(sized(2), first)
  expect([first, changed, statusOf(sized(2), changed), statusOf(sized(3), changed)].map(noticeOf)).toEqual([
    undefined,
    expect.stringContaining('spec.size was changed from 5 to 2, which has no effect'),
    expect.stringContaining('from 5 to 2'),
    undefined,
  ])
  expect(previewEdit(observed(sized(5), first), observed(sized(2), first), T0).notes).toEqual([noticeOf(changed)])
})
