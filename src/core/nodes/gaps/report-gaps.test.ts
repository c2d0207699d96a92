import { expect, test } from 'vitest'
import { findTransitions } from '../../notifications/transitions.ts'
import { finalGaps } from './report-gaps.ts'

const since = '2026-01-01T00:00:00.000Z'
const now = Date.parse(since) + 2_000
const gap = (name: string, more: object) => ({
  uid: name,
  name: `Service default/${name}`,
  loses: 'EveryPod' as const,
  since,
  nodes: [],
  ...more,
})
const items = [
  ...Array.from({ length: 50 }, (_, at) => gap(`s${at}`, { seconds: 10 + at })),
  gap('down', { ongoing: true }),
]
const gaps = finalGaps({ items, omitted: 3, watchedUntil: since, forecast: [] }, now)

test('a result keeps a gap that goes on and the longest others, and counts the rest', () => {
  expect([gaps.items?.length, gaps.omitted, gaps.forecast]).toEqual([50, 4, undefined])
  expect([0, 1, 49].map((at) => gaps.items?.[at]?.seconds)).toEqual([2, 59, 11])
})

test('a notification has the gaps even if its message is cut', () => {
  const status = { phase: 'Failed', startedAt: since, finishedAt: since, message: 'x'.repeat(4_000), gaps }
  const operation = {
    metadata: { name: 'roll', uid: 'roll' },
    spec: { type: 'Rollout', clusterRef: { name: 'prod' } },
    status,
  }
  const last = findTransitions([], [operation as never], now).notifications.at(-1)
  expect(last?.message).toContain('Without a Ready pod: Service default/s49 for 59s')
  expect([last?.message.length, last?.gaps?.items?.length, last?.gaps?.omitted]).toEqual([1_000, 5, 49])
})

test('a gap that begins when the previous one ends is reported as one gap', () => {
  const at = (seconds: number) => new Date(Date.parse(since) + seconds * 1000).toISOString()
  const parts = [0, 45, 100].map((start) => gap('shop', { since: at(start), seconds: 45 }))
  expect(finalGaps({ items: parts, watchedUntil: since }, now).items).toMatchObject([
    { since, seconds: 90 },
    { since: at(100), seconds: 45 },
  ])
})
