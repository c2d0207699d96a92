import { describe, expect, test } from 'vitest'
import { node } from '../../../../test/support/fixtures/workloads.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { hasHadChange } from '../receipts/receipts.ts'
import { freezesToLift, type Intervention, withFreeze } from './interventions.ts'
import type { CommandRecord, RunRecord } from './record.ts'
import { commandsLeftRunning, lifeOf, type RunLife, type RunState } from './run-life.ts'
import { withoutTimesAhead } from './stored-times.ts'

const NOW = Date.UTC(2026, 0, 1)
const MINUTE = 60_000
const FAR = 200 * 24 * 60
const at = (minutes: number): string => formatTimestamp(NOW + minutes * MINUTE)

function recordWith(command: Partial<CommandRecord>, rest: Partial<RunRecord> = {}): RunRecord {
  return {
    id: 'maintain-1',
    startedAt: at(0),
    options: { commandTimeout: '1h', nodeTimeout: '30m', settleTime: '90s', reboots: false, olderThan: '1h' },
    selection: {},
    commands: new Map([['worker-1', { startedAt: at(0), bootId: 'boot', ...command }]]),
    ...rest,
  }
}

describe('the life of a run with a command timeout of 10 minutes', () => {
  const silent = (minutes: number) => ({ live: undefined, silent: { holder: 'ada', lastRenewal: at(minutes) } })

  test.each([
    ['a renewed Lease', { live: 'ada' }, 'Alive'],
    ['no holder', { live: undefined }, 'Ended'],
    ['a silence of one minute', silent(-1), 'Silent'],
    ['a silence of 14 minutes', silent(-14), 'Silent'],
    ['a silence of 15 minutes', silent(-15), 'Lost'],
  ])('%s', (_name, sighting, state) => {
    expect(lifeOf(sighting, '10m', NOW).state).toBe(state)
  })

  test('a renewal that is ahead counts from when the silence was noticed', () => {
    const first = lifeOf(silent(FAR), '10m', NOW)
    const later = [14, 15].map((minutes) => lifeOf(silent(FAR), '10m', NOW + minutes * MINUTE, first).state)
    expect(later).toEqual(['Silent', 'Lost'])
  })
})

describe('the commands that may outlast a process', () => {
  const alive: RunLife = { state: 'Alive', holder: 'ada' }
  const silent: RunLife = { state: 'Silent', holder: 'ada', since: 0, endsAt: 1 }
  const lost: RunLife = { state: 'Lost', holder: 'ada', since: 0, endsAt: 1 }
  const other: RunLife = { state: 'Alive', holder: 'bob' }
  const ended: RunLife = { state: 'Ended' }
  const state = (life: RunLife, command?: Partial<CommandRecord>, writer = 'ada'): RunState => ({
    life,
    record: command && recordWith(command),
    writer: command && writer,
  })

  test.each([
    ['it has finished the run', alive, state(ended), 0],
    ['it has stored the outcome', alive, state(ended, { outcome: 0 }), 0],
    ['it has returned, and stored the outcome', silent, state(ended, { outcome: 0 }), 0],
    ['its command has timed out', alive, state(ended, { outcome: 'TimedOut' }), 1],
    ['another process has taken the lock', silent, state(other, {}), 1],
    ['another process has assumed the node done', silent, state(other, { outcome: 'Assumed' }, 'bob'), 1],
    ['another process has aborted the run', silent, state(ended), 1],
    ['its silence has outlasted the command timeout', silent, state(lost, {}), 0],
  ])('%s', (_name, life, next, count) => {
    expect(commandsLeftRunning(state(life, {}), next)).toHaveLength(count)
  })
})

describe('freezes', () => {
  const freeze = (id: string, requestedBy: string, reason: string): Intervention => ({
    id,
    requestedBy,
    since: at(0),
    reason,
  })
  const [slow, audit, bobs] = [freeze('a', 'ada', 'slow'), freeze('b', 'ada', 'audit'), freeze('c', 'bob', 'slow')]
  const ids = (freezes: readonly Intervention[]): string => freezes.map(({ id }) => id).join('')

  test.each([
    ['another reason stands beside the first', audit, 'ab'],
    ["another user's stands beside the first", bobs, 'ac'],
    ['a repeated one replaces the first', freeze('d', 'ada', 'slow'), 'd'],
  ])('%s', (_name, added, expected) => {
    expect(ids(withFreeze([slow], added))).toBe(expected)
  })

  test.each([
    ['the only freeze, if it is her own', [slow], {}, 'a'],
    ["not a colleague's", [bobs], {}, ''],
    ['neither of two under her name', [slow, audit], {}, ''],
    ['none of several, though only one has her name', [slow, bobs], {}, ''],
    ['the one that she names', [slow, audit, bobs], { id: 'b' }, 'b'],
    ['none for an unknown ID', [slow], { id: 'x' }, ''],
    ['all, if she says so', [slow, audit, bobs], { all: true }, 'abc'],
  ])('a user lifts %s', (_name, freezes, asked, expected) => {
    expect(ids(freezesToLift(freezes, { user: 'ada', ...asked }))).toBe(expected)
  })
})

describe('a stored time', () => {
  test.each([
    [-61, false],
    [-59, true],
    [5, true],
    [6, false],
    [FAR, false],
  ])('a success at minute %i counts for --older-than 1h: %s', (minutes, expected) => {
    const time = at(minutes)
    const turn = { time, succeededAt: time, seconds: 1, run: 'maintain-0', user: 'ada', outcome: 'Succeeded' }
    const plain = node('worker-1')
    const metadata = { ...plain.metadata, annotations: { [Annotation.lastMaintenance]: JSON.stringify(turn) } }
    expect(hasHadChange(recordWith({}), { ...plain, metadata }, NOW)).toBe(expected)
  })

  test.each([
    [-10, -10],
    [5, 5],
    [6, 0],
    [FAR, 0],
  ])('the wait after a command that ended at minute %i counts from minute %i', (stored, expected) => {
    const record = withoutTimesAhead(recordWith({ endedAt: at(stored) }), NOW)
    expect(record).toEqual(recordWith({ endedAt: at(expected) }))
  })

  test.each([0, FAR])('a deadline that was stored at minute %i keeps its distance', (minutes) => {
    const stored = recordWith({ endedAt: at(minutes) }, { operation: { deadline: at(minutes + 30) } })
    expect(withoutTimesAhead(stored, NOW).operation).toEqual({ deadline: at(30) })
  })
})
