import { expect, test } from 'vitest'
import type { StoredRecord } from '../core/maintain/record/stored-record.ts'
import { withChosenNodeTimeout } from './format-6-run-options.ts'

test.each([
  [{ nodeTimeout: '2h' }, true],
  [{ nodeTimeout: '30m' }, undefined],
  [{ nodeTimeout: '30m', hasNodeTimeout: true }, true],
])('a run that is stored with %j has a timeout of the user: %s', (options, expected) => {
  expect(withChosenNodeTimeout({ options } as StoredRecord).options.hasNodeTimeout).toBe(expected)
})
