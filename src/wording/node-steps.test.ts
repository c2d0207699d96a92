import { expect, test } from 'vitest'
import { currentWaits } from './node-steps.ts'

const since = '2026-01-01T00:00:00Z'
const draining = { name: 'a', group: 'workers', step: 'Draining', since } as const

test('a node waits only if something unusual delays it, and it is still in progress', () => {
  const blocked = { ...draining, cause: { reason: 'BudgetExhausted', message: 'a budget' } }
  const routine = { ...draining, waitingFor: 'a pod ends', cause: { reason: 'Terminating' } }
  const failed = { ...blocked, step: 'Failed' } as const
  expect(currentWaits({ nodes: [draining, blocked, routine, failed] })).toEqual([
    { node: blocked, since, cause: 'a budget' },
  ])
})

test('a hold is told once, although the nodes repeat its cause', () => {
  const hold = { kind: 'Paused', cause: 'a check fails', since } as const
  expect(currentWaits({ hold, nodes: [{ ...draining, waitingFor: hold.cause }] })).toEqual([
    { since, cause: hold.cause },
  ])
})

test('a freeze is no wait', () => {
  expect(currentWaits({ hold: { kind: 'Frozen', cause: 'an incident', since }, nodes: [] })).toEqual([])
})
