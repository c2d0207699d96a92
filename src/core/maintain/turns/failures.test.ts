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
  SUCCEEDED,
  worker,
} from '../../../../test/support/fixtures/run-records.ts'
import type { Node } from '../../../api/builtin/node.ts'
import type { NodeOperationStatus } from '../../../api/v1alpha1/node-operation.ts'
import type { Failure } from '../record/record.ts'
import { roomForFailures, withNextTurns, withVerdicts, withWithdrawnSuccesses } from './failures.ts'
import { nodesByName } from './node-changes.ts'

const NONE = failure('None')
const BLOCKED = failure('None', { isBlocked: true })

describe('the next turn of a failed node', () => {
  const next = (run: RunInput, nodes: Node[], named: string[] = []) =>
    withNextTurns(
      runOf({ failures: { a: NONE }, ...run, options: { maxFailed: 1, ...run.options } }),
      nodesByName([...nodes, worker('b')]),
      named,
    )
  const rebooting: RunInput = { commands: { a: SUCCEEDED }, options: { reboots: true } }

  test.each<[string, RunInput, Node[], Failure['turn'] | undefined]>([
    ['it goes after the others', {}, [worker('a')], 'Last'],
    ['it has none while it is down', {}, [downWorker('a')], 'None'],
    ['it has none while its command may still run', { commands: { a: RUNNING } }, [worker('a')], 'None'],
    ['it goes first if it has come back', rebooting, [worker('a', 'new')], 'First'],
    ['it has not come back without its reboot', rebooting, [worker('a')], 'Last'],
    ['it goes first beyond the limit', { failures: { a: NONE, b: NONE } }, [downWorker('a')], 'First'],
    ['a blocked node does not count against the limit', { failures: { a: NONE, b: BLOCKED } }, [worker('a')], 'Last'],
    ['nor does a Node that is gone', { failures: { a: NONE, c: NONE } }, [worker('a')], 'Last'],
    [
      'without a limit, even a blocked node goes first',
      { failures: { a: BLOCKED }, options: { maxFailed: 0 } },
      [worker('a')],
      'First',
    ],
    ['the failure ends with its Node', {}, [], undefined],
    ['the failure ends once the node is finished', { commands: { a: FINISHED } }, [worker('a')], undefined],
  ])('%s', (_name, run, nodes, turn) => {
    expect(next(run, nodes).failures?.a?.turn).toBe(turn)
  })

  test('it goes first if the user has decided about it', () => {
    expect(next({}, [downWorker('a')], ['a']).failures?.a?.turn).toBe('First')
  })

  test('only a node that goes last gets its command again', () => {
    const retries = ['old', 'new'].map((boot) => next(rebooting, [worker('a', boot)]).commands.get('a')?.retry)
    expect(retries).toEqual([true, undefined])
  })
})

test.each([
  ['Blocked', {}, BLOCKED],
  ['OverLimit', {}, failure('First')],
  ['OverLimit', { a: FAILED }, failure('First', { hasBegun: true })],
] as const)('the verdict %s is stored beside the earlier failures', (verdict, commands, stored) => {
  const lock = { failures: [{ name: 'a', message: 'it broke', verdict }] }
  expect(withVerdicts(runOf({ commands, failures: { b: NONE } }), lock).failures).toEqual({ a: stored, b: NONE })
})

test.each<[string, Record<string, Failure>, number]>([
  ['the whole limit at first', {}, 2],
  ['less for each other failed node', { b: NONE }, 1],
  ['no less for a blocked one', { b: BLOCKED }, 2],
  ['no less for the asked node itself', { a: NONE }, 2],
  ['never less than none', { b: NONE, c: NONE, d: NONE }, 0],
])('the room for failures is %s', (_name, failures, room) => {
  expect(roomForFailures(runOf({ failures, options: { maxFailed: 2 } }), [worker('a')])).toBe(room)
})

const STOPPED_BY_A = { nodes: [{ name: 'a', step: 'Failed', message: 'it went down' }] } as NodeOperationStatus

describe('a finished node that has stopped the operation', () => {
  const stopped: RunInput = { commands: { a: FINISHED }, operation: STOPPED_BY_A }

  test('is no longer finished', () => {
    const { commands, failures } = withWithdrawnSuccesses(runOf(stopped))
    expect(commands.get('a')).toEqual({ ...SUCCEEDED, failure: 'it went down' })
    expect(failures).toEqual({ a: { why: 'it went down', hasBegun: true, turn: 'First' } })
  })

  test.each<[string, RunInput]>([
    ['the operation has not ended', { cluster: lockedWith({}) }],
    ['it is suspect', { operation: { ...STOPPED_BY_A, result: { suspects: ['a'] } } as NodeOperationStatus }],
    ['it is retired', { commands: { a: { ...FINISHED, retirement: { id: 1 } } } }],
  ])('stays finished if %s', (_name, run) => {
    const record = runOf({ ...stopped, ...run })
    expect(withWithdrawnSuccesses(record)).toBe(record)
  })
})
