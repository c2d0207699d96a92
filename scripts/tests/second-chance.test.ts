import { expect, test } from 'vitest'
import { mayBeFlaky } from './second-chance.ts'

const FILE = 'test/e2e/pools/lifecycle.test.ts'
const wait = { name: 'WaitTimeoutError', message: 'not within 10 ms: the pool is warm' }
const wrong = { name: 'AssertionError', message: 'expected 1 to be 2' }
const crash = { name: 'Error', message: 'exit code 1' }

test.for([
  ['a wait that timed out', [wait], false, true],
  ['such a wait, with context added', [{ ...crash, cause: wait }], false, true],
  ['a wrong value', [wrong], false, false],
  ['a wait, and then a violated invariant', [wait, wrong], false, false],
  ['a command that failed', [crash], false, false],
  ['a command that failed in the set-up', [crash], true, true],
  ['a wrong value in the set-up', [wrong], true, false],
] as const)('%s may be flaky: $3', ([, errors, inSetUp, expected]) => {
  expect(mayBeFlaky(FILE, errors, inSetUp)).toBe(expected)
})

test('a wait is final where it can be the only sign of a lost write', () => {
  expect(mayBeFlaky('test/e2e/leases/bursts.test.ts', [wait], false)).toBe(false)
})
