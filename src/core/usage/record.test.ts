import { expect, test } from 'vitest'
import { MAX_ENTRIES, mergeUsage, trimUsage } from './record.ts'

test('the record of a very busy pool covers a shorter period, and all of that', () => {
  const leases = Array.from({ length: 2 * MAX_ENTRIES }, (_, at) => ({ id: `${at}`, createdAt: at, endedAt: at }))
  const trimmed = trimUsage({ since: 0, leases, members: [] }, leases.length)
  expect(trimmed.since).toBe(MAX_ENTRIES + 1)
  expect(trimmed.leases).toEqual(leases.slice(trimmed.since))
})

test('after a crash, a lease keeps its cause, and one that has vanished ends at the last write', () => {
  const stored = {
    since: 0,
    members: [],
    leases: [
      { id: 'gone', createdAt: 10, boundAt: 10 },
      { id: 'kept', createdAt: 20, cause: 'ceiling' },
    ],
  }
  const seen = { since: 500, members: [], leases: [{ id: 'kept', createdAt: 20, boundAt: 30 }] }
  expect(mergeUsage(stored, seen)).toMatchObject({
    since: 0,
    leases: [{ endedAt: 20 }, { boundAt: 30, cause: 'ceiling' }],
  })
})
