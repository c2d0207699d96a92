import { expect, test } from 'vitest'
import { aPool } from '../../../test/support/fixtures/builders.ts'
import type { PoolStatus } from '../../api/v1alpha1/pool-status.ts'
import { isSettled, summarize } from './wait-warm.ts'

test('does not wait for a pool that is filled with quarantined members', () => {
  const conditions = [{ type: 'CapacityBlocked', status: 'True', reason: 'Quarantined', message: '' }]
  const summary = summarize(aPool({ size: 1 }, { status: { creating: 0, conditions } as PoolStatus }))
  expect(isSettled(summary)).toBe(true)
  expect(summary.details).toContain('kobe quarantine list')
})

test('does not wait for a pool that is being deleted', () => {
  const pool = aPool({ size: 1 })
  const summary = summarize({ ...pool, metadata: { ...pool.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } })
  expect(isSettled(summary)).toBe(true)
  expect(summary.details).toContain('being deleted')
})
