import { expect, test } from 'vitest'
import type { Node } from '../../../api/builtin/node.ts'
import type { CommandRecord, RunOptions, RunRecord } from '../record/record.ts'
import { resumedRecord } from '../start/resume.ts'
import { hasHeartbeat, mayStillRun, meaningOfHeartbeat, stageOf } from './command-stage.ts'
import { withVanishedNodes } from './node-changes.ts'

const at = '2030-01-01T00:00:00.000Z'
const after = (seconds: number): number => Date.parse(at) + seconds * 1000
const ended = { startedAt: at, endedAt: at, bootId: 'old', outcome: 0 }
const finished = { ...ended, alive: true, finalBootId: 'old' } as const
const RESUME = { options: {}, retry: [], assumeDone: [] }

const runOf = (commands: Record<string, CommandRecord>, options: Partial<RunOptions> = {}): RunRecord => ({
  id: 'run',
  startedAt: at,
  selection: {},
  options: { commandTimeout: '1h', nodeTimeout: '30m', settleTime: '90s', reboots: false, ...options },
  commands: new Map(Object.entries(commands)),
})
const node = (bootID = 'old', status = 'True') =>
  ({
    metadata: { name: 'b', uid: 'b' },
    status: { nodeInfo: { bootID }, conditions: [{ type: 'Ready', status }] },
  }) as Node

test.each([
  ['a new boot ID is a success', node('new'), 1, {}, 'alive'],
  ['the node gets five minutes to go down', node(), 299, {}, undefined],
  ['a heartbeat after that leaves the outcome unknown', node(), 300, {}, 'unknown'],
  ['that also holds with --reboots', node(), 300, { reboots: true }, 'unknown'],
  ['an explicit timeout keeps the wait', node(), 300, { reboots: true, hasNodeTimeout: true }, undefined],
  ['a node that is down is awaited', node('old', 'Unknown'), 300, {}, undefined],
])('after exit code 255, %s', (...[, subject, seconds, options, meaning]) => {
  const run = runOf({ b: { ...ended, outcome: 255 } }, options)
  expect(meaningOfHeartbeat(run, subject, after(seconds))).toBe(meaning)
  const resumed = resumedRecord(run, [subject], RESUME, after(seconds))
  expect(mayStillRun(resumed.commands.get('b')!)).toBe(meaning === 'unknown')
})

test.each([
  ['no renewal', [0], 'new', false],
  ['a renewal on schedule', [0, 10.4], 'old', true],
  ['a late renewal, as after a reboot', [0, 25], 'old', false],
  ['an early renewal, as after a very quick reboot', [0, 6], 'old', false],
  ['a late renewal with a new boot ID', [0, 25], 'new', true],
  ['two renewals at any pace', [0, 25, 26], 'old', true],
])('whether the kubelet is back after %s', (...[, seconds, bootId, isBack]) => {
  const leases = seconds.map((second) => ({
    metadata: { name: 'b', uid: 'b' },
    spec: { leaseDurationSeconds: 40, renewTime: new Date(after(second)).toISOString().replace('Z', '123Z') },
  }))
  expect(hasHeartbeat(ended, node(bootId), leases)).toBe(isBack)
})

test('an unknown outcome fails the node, which stays cordoned', () => {
  const run = runOf({ b: { ...ended, outcome: 255, unknown: true } })
  expect(stageOf(run, node(), {}, after(310)).command).toMatchObject({ stage: 'Failed', keepsCordon: true })
})

test('a later node gets the settle time unless that is turned off', () => {
  const meaning = (options: object) => meaningOfHeartbeat(runOf({ a: finished, b: ended }, options), node(), after(89))
  expect([meaning({ settleEveryNode: false }), meaning({})]).toEqual(['alive', undefined])
})

test.each([
  ['may register again for two minutes', { a: finished }, 119, false, undefined],
  ['then holds nothing', { a: finished }, 120, false, 'Tolerated'],
  ['has the node timeout with --reboots', { a: finished }, 1_799, true, undefined],
  ['stops the run if it is the first', {}, 120, false, 'Stops'],
  [
    'stops the run if it is the second to vanish',
    { a: finished, c: { ...ended, vanished: 'Tolerated' } },
    120,
    false,
    'Stops',
  ],
] as const)('a deleted Node %s', (...[, others, seconds, reboots, vanished]) => {
  const run = withVanishedNodes(runOf({ ...others, b: ended }, { reboots }), (name) => name === 'a', after(seconds))
  expect(run.commands.get('b')?.vanished).toBe(vanished)
  expect(resumedRecord(run, [], RESUME, after(seconds)).commands.get('b')?.vanished).toBe(vanished && 'Accepted')
})
