import { expect, test } from 'vitest'
import { RunError } from '../maintain-request.ts'
import type { Account } from './account.ts'
import { type EndOfRun, endingOfRun } from './ending.ts'

const accountWith = (...nodes: Account['nodes']): Account => ({
  ...{
    nodes,
    cordoned: [],
    joined: [],
    unneeded: [],
    dueNext: [],
    failedElsewhere: [],
    controlNodes: [],
    isRetirement: false,
  },
})
const DONE = accountWith({ node: 'a', outcome: 'Succeeded' })
const account = accountWith(...DONE.nodes, { node: 'b', outcome: 'Blocked', isLeft: true, why: 'a pod must stay' })
const hasProgress = true
const error = (kind: RunError['kind'], advice = {}) => new RunError(kind, 'it ends', { why: 'the cause', ...advice })
const BASE = { isScheduled: true }

test.each<[string, EndOfRun, string, boolean, string?]>([
  ['no node is left', { hasProgress, account: DONE }, 'Succeeded', false],
  [
    'the time ends after a node',
    { hasProgress, account, error: error('Postponed') },
    'Unfinished',
    false,
    '1 node to go. 1 of 2 nodes done. Blocked: b',
  ],
  ["only Kobe's own node is left", { hasProgress, account }, 'Unfinished', false],
  ['the time ends before any node', { account, error: error('Postponed') }, 'Blocked', true, 'b: a pod must stay'],
  ['a schedule leaves out its only node', { account, error: error('Failed') }, 'Blocked', true],
  ['a person does', { account, error: error('Failed'), isScheduled: false }, 'Failed', false, 'b: a pod must stay'],
  ['a schedule leaves out one of two', { hasProgress, account, error: error('Failed') }, 'Failed', false],
  [
    'a command fails',
    { hasProgress, account, error: error('Failed'), hasStopped: true, operation: { details: 'a has failed' } },
    'Failed',
    false,
    'a has failed. 1 of 2 nodes done. Blocked: b',
  ],
  [
    'only a drain is blocked',
    { account, error: error('Failed'), hasStopped: true, operation: { details: '' } },
    'Blocked',
    true,
  ],
  ['a schedule is refused', { error: error('Refused') }, 'Refused', true, 'it ends: the cause'],
  ['a freeze refuses it', { error: error('Refused', { waitsFor: 'Freeze' }) }, 'Refused', false],
  ['another change is unfinished', { error: error('Refused', { waitsFor: 'OtherChange' }) }, 'Blocked', true],
  ['a person is refused', { error: error('Refused'), isScheduled: false }, 'Refused', false],
])('the verdict if %s', (_name, end, ...[event, isUrgent, words = '']) => {
  const { message = '', ...verdict } = endingOfRun({ ...BASE, ...end })
  expect([verdict.verdict, verdict.urgent === true, message]).toEqual([event, isUrgent, expect.stringContaining(words)])
})

test("a refusal does not pass on the output of the user's commands", () => {
  expect(endingOfRun({ ...BASE, error: error('Refused', { quotesOutput: true }) }).message).toBe('it ends')
})
