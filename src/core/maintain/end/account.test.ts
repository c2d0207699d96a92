import { expect, test } from 'vitest'
import {
  FAILED,
  FINISHED,
  failure,
  lockedWith,
  RUNNING,
  type RunInput,
  runOf,
  STARTED_AT,
  SUCCEEDED,
  suspectWorker,
  worker,
} from '../../../../test/support/fixtures/run-records.ts'
import type { Node } from '../../../api/builtin/node.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { accountOf, describeAccount } from './account.ts'

const now = Date.parse(STARTED_AT)
const leftOut = (reason: string, message = 'the cause'): RunInput => ({
  operation: { result: { summary: '', leftOut: [{ name: 'a', reason, message }] } },
})
const ANNOTATED = worker('a', 'old', { annotations: { [Annotation.doNotDisrupt]: 'true' } })
const BY_ANNOTATION = leftOut('DoNotDisrupt', 'it is annotated do-not-disrupt')
const IN_BATCH = lockedWith({ batch: { group: 'workers', startedAt: STARTED_AT, nodes: [{ name: 'a' }] } })

test.each<[string, RunInput, string, boolean, Node[]?]>([
  ['is finished', { commands: { a: FINISHED } }, 'Succeeded', false],
  ['is assumed done', { commands: { a: { ...FINISHED, outcome: 'Assumed' } } }, 'Assumed', false],
  [
    'got other arguments',
    { commands: { a: { ...FINISHED, digest: 'old' } }, options: { commandDigest: 'new' } },
    'Outdated',
    false,
  ],
  ['waits for its second turn', { outdated: ['a'] }, 'Outdated', true],
  ['is suspect', { commands: { a: FINISHED } }, 'Suspect', true, [suspectWorker('a')]],
  ['has a failed command', { commands: { a: FAILED } }, 'Failed', true],
  ['is set aside', { failures: { a: failure('None') } }, 'Failed', true],
  ['was down before its turn', leftOut('SetAside'), 'Failed', true],
  ['was in its command when the run was killed', { commands: { a: RUNNING }, cluster: IN_BATCH }, 'Unknown', true],
  ['was not seen to come back', { commands: { a: SUCCEEDED } }, 'Unknown', true],
  ['is set aside as blocked', { failures: { a: failure('None', { isBlocked: true }) } }, 'Blocked', true],
  ['has a pod that must stay', leftOut('DoNotDisrupt'), 'Blocked', true],
  ['is blocked by the plan', { ...leftOut('WindowClosed'), blocked: { a: 'a budget' } }, 'Blocked', true],
  ['has a long job', { cluster: { jobWaits: [{ name: 'a', since: STARTED_AT }] } }, 'Blocked', true],
  ['has not had its turn', leftOut('WindowClosed'), 'Pending', true],
  ['is skipped after a failure', { commands: { a: FAILED }, options: { skip: ['a'] } }, 'Skipped', false],
  ['is annotated under a schedule', { ...BY_ANNOTATION, options: { scheduled: true } }, 'Skipped', false, [ANNOTATED]],
  ["is annotated in a person's run", BY_ANNOTATION, 'Skipped', true, [ANNOTATED]],
  ['is deleted', { commands: { a: FINISHED } }, 'Vanished', false, []],
])('a node that %s', (_name, run, ...[outcome, isLeft, nodes = [worker('a')]]) => {
  const [account] = accountOf(runOf(run), { nodes, now }).nodes
  expect([account?.outcome, account?.isLeft === true]).toEqual([outcome, isLeft])
})

test('a command is in progress only while its run is alive', () => {
  const record = runOf({ commands: { a: RUNNING }, cluster: IN_BATCH })
  expect(accountOf(record, { nodes: [worker('a')], now, isAlive: true }).nodes[0]?.outcome).toBe('InProgress')
})

test('the account names the nodes that are due or cordoned outside of the run', () => {
  const cordoned = worker('b', 'old', {
    annotations: { [Annotation.cordonedFor]: 'other' },
    spec: { unschedulable: true },
  })
  const record = runOf({ nodes: ['a'], commands: { a: FAILED }, options: { olderThan: '30d' } })
  const account = accountOf(record, { nodes: [worker('a'), cordoned, worker('c')], now, unneeded: ['c'] })
  expect(describeAccount(account)).toBe(
    '0 of 1 node done. Failed: a. Not needed, as --only-if says: c. Due in the next run: b. Still cordoned: b',
  )
})
