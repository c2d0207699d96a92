import { expect, test } from 'vitest'
import {
  FAILED,
  FINISHED,
  failure,
  type RunInput,
  runOf,
  SUCCEEDED,
  suspectWorker,
  worker,
} from '../../../../test/support/fixtures/run-records.ts'
import type { Node } from '../../../api/builtin/node.ts'
import type { CommandRecord } from '../record/record.ts'
import { nodesWithOtherCommand, nodesWithSameCommand, outdatedNodes, withChangedCommand } from './changed-command.ts'

const OLD = { ...FINISHED, digest: 'old' }
const changedRun = (a: CommandRecord, rest: RunInput = {}) =>
  runOf({ ...rest, commands: { a }, options: { ...rest.options, commandDigest: 'new' } })

test.each<[string, CommandRecord, string[]]>([
  ['a success with other arguments counts', OLD, ['a']],
  ['so does one whose node is not back yet', { ...SUCCEEDED, digest: 'old' }, ['a']],
  ['the same arguments do not', { ...FINISHED, digest: 'new' }, []],
  ['an entry without a digest counts as the same', FINISHED, []],
  ['a failed command runs again anyway', { ...FAILED, digest: 'old' }, []],
  ['a node that is written off is left alone', { ...SUCCEEDED, digest: 'old', vanished: 'Accepted' }, []],
])('the nodes with another command: %s', (_name, command, names) => {
  expect(nodesWithOtherCommand(changedRun(command))).toEqual(names)
})

test.each<[string, CommandRecord, CommandRecord | undefined, string[]]>([
  ['a finished node waits for a second turn', OLD, undefined, ['a']],
  [
    'a node in its turn gets the command again',
    { ...SUCCEEDED, digest: 'old' },
    { ...SUCCEEDED, digest: 'old', retry: true },
    [],
  ],
])('after a change of the command, %s', (_name, stored, entry, waiting) => {
  const next = withChangedCommand(changedRun(stored), [worker('a')])
  expect([next.commands.get('a'), next.outdated, outdatedNodes(next)]).toEqual([entry, ['a'], waiting])
})

test.each<[string, CommandRecord, RunInput, Node[]]>([
  ['is suspect', OLD, {}, [suspectWorker('a')]],
  ['is gone', OLD, {}, []],
  ['is skipped', OLD, { options: { skip: ['a'] } }, [worker('a')]],
  ['is set aside', { ...SUCCEEDED, digest: 'old' }, { failures: { a: failure('None') } }, [worker('a')]],
])('a changed command gives no turn to a node that %s', (_name, command, rest, nodes) => {
  const record = changedRun(command, rest)
  expect(withChangedCommand(record, nodes)).toBe(record)
})

test('a second change keeps the nodes that the first has outdated', () => {
  expect(withChangedCommand(changedRun(OLD, { outdated: ['b', 'a'] }), [worker('a')]).outdated).toEqual(['b', 'a'])
})

test('only finished nodes with the same arguments share the doubt about a suspect one', () => {
  const commands = { a: OLD, b: OLD, c: { ...FINISHED, digest: 'new' }, d: { ...SUCCEEDED, digest: 'old' } }
  expect(nodesWithSameCommand(runOf({ commands }), ['a'])).toEqual(['b'])
})
