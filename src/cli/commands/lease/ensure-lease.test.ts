import { expect, test } from 'vitest'
import { findByAlias } from './ensure-lease.ts'

test('a lease that others may have opened is not reused', async () => {
  const context = {
    call: async () => [{ id: 'lease-1', alias: 'job', phase: 'Bound', kept_at: '2026-01-01T00:00:00Z' }],
  }
  await expect(findByAlias(context as never, 'job', {} as never, {})).rejects.toThrow('job is kept after a failure')
})
