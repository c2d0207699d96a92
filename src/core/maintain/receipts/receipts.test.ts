import { expect, test } from 'vitest'
import { runOf, STARTED_AT, worker } from '../../../../test/support/fixtures/run-records.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import type { RunOptions } from '../record/record.ts'
import type { LastTurn } from './last-turn.ts'
import { hasHadChange, receiptsAfter, receiptsOf } from './receipts.ts'

const NOW = Date.parse(STARTED_AT)
const TURN: LastTurn = {
  time: STARTED_AT,
  seconds: 1,
  run: 'first',
  user: 'ada',
  outcome: 'Succeeded',
  succeededAt: STARTED_AT,
}

const runWith = (options: Partial<RunOptions>) => ({ ...runOf(), options: { ...runOf().options, ...options } })

const nodeWith = (receipts: unknown, last?: LastTurn) =>
  worker('a', 'old', {
    annotations: {
      [Annotation.receipts]: JSON.stringify(receipts),
      [Annotation.lastMaintenance]: JSON.stringify(last ?? {}),
    },
  })

test.each<[string, Partial<RunOptions>, boolean]>([
  ['os-updates', { change: 'OS-Updates', olderThan: '1d' }, true],
  ['fix', { change: 'os-updates', olderThan: '1d' }, false],
  ['manual', { scheduled: true, olderThan: '1d' }, false],
  ['scheduled', { olderThan: '1d' }, true],
  ['fix', { change: 'fix', isAppliedOnce: true }, true],
  ['fix', { change: 'fix', isAppliedOnce: false }, false],
])('a success of %s, in a run with %j, spares the node: %s', (change, options, isSpared) => {
  expect(hasHadChange(runWith(options), nodeWith([{ ...TURN, change }]), NOW)).toBe(isSpared)
})

test('a turn from before there were changes counts for the schedule, also after the turn of another change', () => {
  const receipts = receiptsAfter(nodeWith([], TURN), { ...TURN, run: 'second' }, runWith({ change: 'fix' }))
  expect(receipts.map(({ change, run }) => `${change} ${run}`)).toEqual(['scheduled first', 'fix second'])
  expect(receiptsOf(nodeWith([], { ...TURN, change: 'fix' }))).toEqual([])
})

test.each([
  ['second', 'fix', STARTED_AT],
  ['first', 'fix', undefined],
  ['second', 'other', undefined],
])('after a failure in the run %s of the change %s, its last success is %s', (run, change, succeededAt) => {
  const receipts = receiptsAfter(
    nodeWith([{ ...TURN, change: 'fix' }]),
    { ...TURN, run, outcome: 'Failed' },
    runWith({ change }),
  )
  expect(receipts.at(-1)?.succeededAt).toBe(succeededAt)
})

test('a node keeps its last 20 changes', () => {
  const node = nodeWith(Array.from({ length: 20 }, (_, at) => ({ ...TURN, change: `fix-${at}` })))
  const changes = receiptsAfter(node, TURN, runWith({ change: 'new' })).map(({ change }) => change)
  expect([changes.length, changes[0], changes.at(-1)]).toEqual([20, 'fix-1', 'new'])
})

test('the receipt of a recurring change outlasts twenty fixes', () => {
  let receipts = receiptsAfter(nodeWith([]), TURN, runWith({ change: 'os-updates' }))
  for (let at = 0; at < 20; at++)
    receipts = receiptsAfter(nodeWith(receipts), TURN, runWith({ change: `fix-${at}`, isAppliedOnce: true }))
  expect([receipts.length, receipts[0]?.change, receipts[1]?.change]).toEqual([20, 'os-updates', 'fix-1'])
})

test.each([[null], [{}], [[null, 1, { change: 'fix' }]]])('the annotation %j has no receipt', (value) => {
  expect(receiptsOf(nodeWith(value))).toEqual([])
})
