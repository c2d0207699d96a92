import { expect, test } from 'vitest'
import { RunError } from './maintain-request.ts'
import { verdictOf } from './verdict.ts'

const left = [{ name: 'b', message: 'a pod must stay' }]
const finished = ['a']
const error = (kind: RunError['kind'], advice = {}) => new RunError(kind, 'it ends', { why: 'the cause', ...advice })
const BASE = { isScheduled: true, error: undefined, ownCause: undefined, finished: [], left: [] }

test.each<[string, Partial<Parameters<typeof verdictOf>[0]>, string, boolean, string?]>([
  ['no node is left', { finished }, 'Succeeded', false],
  ['the time ends after a node', { finished, left, error: error('Postponed') }, 'Unfinished', false, '1 to go: b'],
  ["only Kobe's own node is left", { finished, left }, 'Unfinished', false],
  ['the time ends before any node', { left, error: error('Postponed') }, 'Blocked', true, 'b: a pod must stay'],
  ['a schedule leaves out its only node', { left, error: error('Failed') }, 'Blocked', true],
  ['a person does', { left, error: error('Failed'), isScheduled: false }, 'Failed', false, 'the cause'],
  ['a schedule leaves out one of two', { finished, left, error: error('Failed') }, 'Failed', false],
  [
    'a command fails',
    { left, error: error('Failed'), ownCause: 'a has failed' },
    'Failed',
    false,
    'a has failed. Not done: b',
  ],
  ['a schedule is refused', { error: error('Refused') }, 'Refused', true, 'it ends: the cause'],
  ['a freeze refuses it', { error: error('Refused', { isIntended: true }) }, 'Refused', false],
  ['a person is refused', { error: error('Refused'), isScheduled: false }, 'Refused', false],
])('the verdict if %s', (_name, end, ...[event, isUrgent, words = '']) => {
  const { message = '', ...verdict } = verdictOf({ ...BASE, ...end })
  expect([verdict.event, verdict.urgent === true, message]).toEqual([event, isUrgent, expect.stringContaining(words)])
})

test("a refusal does not pass on the output of the user's commands", () => {
  expect(verdictOf({ ...BASE, error: error('Refused', { quotesOutput: true }) }).message).toBe('it ends')
})
