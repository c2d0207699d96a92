/** The comparison of a guide's output with the real one ignores names and times, and nothing else. */
import { expect, test } from 'vitest'
import { expectPrinted } from '../support/harness/manual.ts'

const output = ['lease-1df31c8d4e3a is ready after 3s (2 of 5)', '...', 'pod web-6d4b75cb6d-x2x7q: ... Running']
const compare = (printed: string) => () => expectPrinted({ output }, printed)

test('names, times and spacing may differ', () => {
  expect(
    compare('lease-00ff00ff00ff is ready after 1m2s  (2 of 5)\na\nb\npod web-5f9c7b8d4-qqzrt: now Running\n'),
  ).not.toThrow()
})

test.each([
  ['another number', 'lease-00ff00ff00ff is ready after 1s (3 of 5)\npod web-5f9c7b8d4-qqzrt: now Running'],
  ['another word', 'lease-00ff00ff00ff is ready after 1s (2 of 5)\npod web-5f9c7b8d4-qqzrt: now Pending'],
  ['a missing line', 'lease-00ff00ff00ff is ready after 1s (2 of 5)'],
  ['a further line', 'lease-00ff00ff00ff is ready after 1s (2 of 5)\npod web-5f9c7b8d4-qqzrt: now Running\nerror'],
])('%s is a difference', (_, printed) => {
  expect(compare(printed)).toThrow(expect.objectContaining({ name: 'AssertionError' }))
})
