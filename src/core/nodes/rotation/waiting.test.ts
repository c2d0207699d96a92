import { expect, test } from 'vitest'
import { aMember } from '../../../../test/support/fixtures/node-builders.ts'
import { NIGHTLY, Scenario, started, V2, workers } from '../../../../test/support/harness/policy-scenario.ts'
import { fleetFacts } from '../schedule/waves.ts'
import { blockedWork } from './waiting.ts'

const HOUR = 60
const PINNED = { members: workers({ doNotDisrupt: true }) }
const ONE_DONE = { members: [workers()[0]!, aMember('w2', { machine: { settings: V2 } })] }

/** Advances by each number of minutes, and returns the reason for which the work is blocked after each. */
const blockedAfter = (scenario: Scenario, ...steps: number[]) =>
  steps.map((minutes) => scenario.advance(minutes) && blockedWork(scenario.cluster)?.reason)

test.each<[string, ...ConstructorParameters<typeof Scenario>]>([
  ['DoNotDisrupt', V2, {}, PINNED],
  ['Frozen', V2, { freeze: { reason: 'forgotten' } }],
  ['NoData', {}, {}, { nodesKnown: false }],
  ['WindowTooShort', V2, { windows: [{ start: '12:00', end: '12:20' }] }],
  ['Operating', V2],
])('work that waits for 12 hours with the reason %s is blocked', (reason, ...args) => {
  expect(blockedAfter(started(...args), 12 * HOUR - 1, 1)).toEqual([undefined, reason])
})

test.each<[string, ...ConstructorParameters<typeof Scenario>]>([
  ['drift in manual mode', V2, { mode: 'Manual', restarts: { enabled: true } }],
  ['a freeze without due work', {}, { freeze: { reason: 'sale' } }],
  ['waiting for a window', V2, { windows: [{ days: ['Sat'], start: '22:00', end: '04:00' }] }, PINNED],
])('%s is not blocked', (_, ...args) => {
  expect(blockedAfter(started(...args), 96 * HOUR)).toEqual([undefined])
})

test('retries do not restart the time, and a finished node does', () => {
  const scenario = started(V2, { blockedAfter: '30m' })
  expect(blockedAfter(scenario, scenario.end({ phase: 'Failed' }))).toEqual([undefined])
  expect(blockedAfter(scenario, scenario.end({ phase: 'Failed' }))).toEqual(['RetryBackoff'])
  scenario.facts = ONE_DONE
  expect(blockedAfter(scenario, 1)).toEqual([undefined])
  expect(scenario.advance(0).waiting).toMatchObject({ nodes: 1, since: '2027-01-04T12:00:00Z' })
})

test('a whole window without progress blocks, and the cause outlasts the close and an operator restart', () => {
  const scenario = started(V2, NIGHTLY, PINNED)
  expect(blockedAfter(scenario, 10 * HOUR, 5 * HOUR, HOUR)).toEqual([undefined, undefined, 'DoNotDisrupt'])
  for (const facts of [{ members: [], nodesKnown: false }, PINNED]) {
    scenario.facts = facts
    expect(blockedAfter(scenario, 1)).toEqual(['DoNotDisrupt'])
  }
})

test('a part of a window does not', () => {
  const scenario = started(V2, { windows: [{ start: '11:00', end: '13:00' }], blockedAfter: '48h' }, PINNED)
  expect(blockedAfter(scenario, HOUR, 22 * HOUR, 2 * HOUR)).toEqual([undefined, undefined, 'DoNotDisrupt'])
})

test.each([
  [1, ONE_DONE, undefined],
  [0, {}, 'RetryBackoff'],
])('an operation that fills its window and finishes %i of 2 nodes', (done, facts, reason) => {
  const scenario = started(V2, NIGHTLY)
  scenario.advance(10 * HOUR)
  scenario.facts = facts
  expect(blockedAfter(scenario, HOUR, 4.75 * HOUR)).toEqual([undefined, undefined])
  scenario.end({ phase: 'Succeeded', counts: { total: 2, done, skipped: 0, outOfDate: 1, inFlight: 0, failed: 0 } })
  expect(blockedAfter(scenario, 0, 17 * HOUR)).toEqual([reason, reason])
})

test('the time starts after the bake time of an earlier wave', () => {
  const staging = started(V2, { mode: 'Manual', bakeTime: '72h' }).cluster
  staging.metadata.name = 'staging'
  const scenario = new Scenario(V2, { wave: 1 })
  scenario.facts = fleetFacts(scenario.cluster, [staging], [])
  expect(blockedAfter(scenario, 0, 72 * HOUR, 12 * HOUR)).toEqual([undefined, undefined, 'WaveWaiting'])
})
