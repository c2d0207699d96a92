import { expect, test } from 'vitest'
import { createAdmissionLine } from './admission-line.ts'

test('an entry that another replica removed from the record is forgotten', () => {
  const line = createAdmissionLine(() => false)
  line.settle('removed-elsewhere', { at: 0, version: '1' })
  const record = { entries: [] }
  line.wrote(record, { record, leases: [], open: [], listedAt: '2' })
  expect(line.settledNow().size).toBe(0)
})
