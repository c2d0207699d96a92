import { describe, expect, test } from 'vitest'
import {
  downWorker,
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
import type { Batch } from '../../../api/v1alpha1/managed-cluster.ts'
import type { Suspicion } from '../../../api/v1alpha1/proof-status.ts'
import type { CommandRecord } from '../record/record.ts'
import { idOf } from '../turns/node-changes.ts'
import { interruptedTest, type Resumption, resumedRecord, resumedStatus } from './resume.ts'

const NOW = Date.parse(STARTED_AT) + 1_000
const A = worker('a')
const WORKERS = [A, worker('b'), worker('c')]

const resume = (run: RunInput, asked: Partial<Resumption> = {}, nodes: Node[] = WORKERS) =>
  resumedRecord(runOf(run), nodes, { options: {}, retry: [], assumeDone: [], ...asked }, NOW)

describe('the entry of a node after a resume', () => {
  const timedOut: CommandRecord = { ...FAILED, outcome: 'TimedOut' }
  const rebuilt = { ...SUCCEEDED, nodeId: idOf(A) + 1 }
  const replaced = { ...FINISHED, nodeId: idOf(A) + 1 }
  const assumed: CommandRecord = { ...RUNNING, endedAt: '2030-01-01T00:00:01Z', outcome: 'Assumed', part: 1 }

  test.each<[string, CommandRecord, Node[], Partial<Resumption>, CommandRecord | undefined]>([
    ['a failed command runs again', FAILED, [A], {}, { ...FAILED, retry: true }],
    ['a command without an outcome may still run', RUNNING, [A], {}, RUNNING],
    ['so may one that timed out', timedOut, [A], {}, timedOut],
    ['--retry runs it again', timedOut, [A], { retry: ['a'] }, { ...timedOut, retry: true }],
    ['--assume-done counts it as a success', timedOut, [A], { assumeDone: ['a'] }, assumed],
    ['an unfinished node has to show again that it is up', { ...SUCCEEDED, alive: true }, [A], {}, SUCCEEDED],
    ['a rebuilt node gets the command again', rebuilt, [A], {}, { ...rebuilt, retry: true }],
    ['with --recreates, it does not', rebuilt, [A], { options: { recreates: true } }, rebuilt],
    [
      'the reboot of a finished node is accepted',
      FINISHED,
      [worker('a', 'new')],
      {},
      { ...FINISHED, finalBootId: 'new' },
    ],
    ['the boot of another machine with its name is not', replaced, [worker('a', 'new')], {}, replaced],
    ['--retry gives a finished node a whole turn', FINISHED, [A], { retry: ['a'] }, undefined],
    [
      'a Node that stays away is written off',
      { ...SUCCEEDED, vanished: 'Stops' },
      [],
      {},
      { ...SUCCEEDED, vanished: 'Accepted' },
    ],
    ['a Node that is back is not', { ...SUCCEEDED, vanished: 'Stops' }, [A], {}, SUCCEEDED],
    ['a command may still register its missing Node', RUNNING, [], {}, RUNNING],
    [
      'a missing Node that is skipped is written off',
      RUNNING,
      [],
      { options: { skip: ['a'] } },
      { ...RUNNING, vanished: 'Accepted' },
    ],
  ])('%s', (...[, stored, nodes, asked, expected]) => {
    expect(resume({ commands: { a: stored } }, asked, nodes).commands.get('a')).toEqual(expected)
  })

  const emptied: CommandRecord = { ...FINISHED, retirement: { id: idOf(A), isEmptied: true } }
  const cordoned = worker('a', 'old', { spec: { unschedulable: true } })

  test.each([
    ['an emptied node stays finished', cordoned, false, true],
    ['it is drained again if somebody has uncordoned it', A, false, false],
    ['it is not if it is down', downWorker('a'), false, true],
    ['it gets another turn if the retirement now has a command', cordoned, true, false],
  ])('%s', (_name, node, hasCommand, isKept) => {
    const options = { retirement: { replaces: false, hasCommand } }
    expect(resume({ commands: { a: emptied } }, { options }, [node]).commands.has('a')).toBe(isKept)
  })
})

test.each<[string, RunInput['options'] & {}, Partial<Resumption>, object]>([
  [
    'a given option replaces the stored one',
    { soak: '1m', force: true },
    { options: { soak: '2m' } },
    { soak: '2m', force: true },
  ],
  [
    '--accept-damage holds for one part',
    { overrides: { acceptDamage: true, allowNoRoom: true } },
    {},
    { overrides: { allowNoRoom: true } },
  ],
  [
    'it can be given again',
    {},
    { options: { overrides: { acceptDamage: true } } },
    { overrides: { acceptDamage: true } },
  ],
  ['skipped nodes add up', { skip: ['a'] }, { options: { skip: ['a', 'b'] } }, { skip: ['a', 'b'] }],
  [
    'a decision about a node ends its skip',
    { skip: ['a', 'b', 'c'] },
    { retry: ['a'], assumeDone: ['b'] },
    { skip: ['c'] },
  ],
])('the options after a resume: %s', (_name, options, asked, expected) => {
  expect(resume({ options }, asked).options).toEqual({ ...runOf().options, overrides: {}, ...expected })
})

test('a resume ends what belongs to one part, and keeps the rest', () => {
  const kept = { outdated: ['a'], retaken: ['b'], seen: [1], seenAtStart: 1, packedTimeline: 'x', provenParts: 2 }
  const resumed = resume({ ...kept, boots: [1, 2, 3], acknowledged: ['freeze'], resumes: 2 })
  expect(resumed).toEqual(runOf({ ...kept, options: { overrides: {} }, earlierGaps: [], resumes: 3 }))
})

describe('the status with which a resume starts', () => {
  const batch = { group: 'workers', startedAt: STARTED_AT, nodes: [{ name: 'a' }, { name: 'b' }] } as Batch
  const lockOf = (run: RunInput) =>
    resumedStatus(runOf({ lastBatch: { group: 'workers' }, ...run }), WORKERS, { name: 'new', uid: 'new' }, NOW)
      .operation

  test.each<[string, RunInput, string[]]>([
    ['only one node gets a command that may have been edited', {}, ['a']],
    ['nodes that have had their command go first', { commands: { b: RUNNING, c: SUCCEEDED } }, ['b', 'c']],
    ['a command that runs again counts as a new one', { commands: { b: { ...FAILED, retry: true } } }, ['a']],
    ['a finished node is left out', { commands: { a: FINISHED } }, ['b']],
    ['so is one that is set aside', { failures: { a: failure('Last') } }, ['b']],
    [
      'a retirement takes all its nodes',
      { options: { retirement: { replaces: false, hasCommand: true } } },
      ['a', 'b'],
    ],
  ])('%s', (_name, run, names) => {
    expect(lockOf({ cluster: lockedWith({ batch }), ...run })?.batch?.nodes.map(({ name }) => name)).toEqual(names)
  })

  test('the change has to be proven again, and the finished nodes still count', () => {
    const lock = lockOf({
      cluster: lockedWith({ proven: true, changed: ['a'], batches: 1 }),
      commands: { a: FINISHED },
    })
    expect([lock?.uid, lock?.proven, lock?.changed, lock?.batches, lock?.done]).toEqual([
      'new',
      undefined,
      undefined,
      1,
      1,
    ])
  })
})

test.each<[string, RunInput, Node[], boolean]>([
  ['goes on', { commands: { a: FINISHED } }, [suspectWorker('a')], true],
  ['ends if the user has uncordoned the node', { commands: { a: FINISHED } }, [A], false],
  ['ends if the node gets its command again', {}, [suspectWorker('a')], false],
  ['ends if the node is skipped', { commands: { a: FINISHED }, options: { skip: ['a'] } }, [suspectWorker('a')], false],
])('the interrupted test of a suspect node %s', (_name, run, nodes, goesOn) => {
  const suspicion = { nodes: ['a'], movedAt: STARTED_AT } as Suspicion
  const record = runOf({ cluster: lockedWith({ suspicion }), ...run })
  expect(interruptedTest(record, nodes)).toEqual(goesOn ? { nodes: ['a'] } : undefined)
})
