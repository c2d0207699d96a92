import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { addTimes, longestFirst, noTimes, readTimes, scaleTimes, splitIntoShards } from './times.ts'

test('a run replaces its own times, keeps the others, and drops files that are gone', () => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'kobe-times-'))
  const path = join(dir.path, 'times.json')
  addTimes(path, { stages: { e2e: 9 }, tools: {}, files: { LICENSE: [1, 2], NOTICE: [2], 'gone.test.ts': [3] } })
  addTimes(path, { stages: {}, tools: { image: 60 }, files: { NOTICE: [4.66, 0.5] } })
  expect(readTimes(path)).toEqual({
    stages: { e2e: 9 },
    tools: { image: 60 },
    files: { LICENSE: [1, 2], NOTICE: [4.7, 0.5] },
  })
})

test('a slow and a fast machine record the same times, because only processor time is scaled', () => {
  const reference = { ...noTimes(), files: { waits: [34, 4], usesBothCores: [10, 20] } }
  expect(scaleTimes({ ...noTimes(), files: { waits: [38, 8], usesBothCores: [20, 40] } }, 0.5)).toEqual(reference)
  expect(scaleTimes({ ...noTimes(), files: { waits: [32, 2], usesBothCores: [5, 10] } }, 2)).toEqual(reference)
})

test('long files start first, and new ones before short ones', () => {
  const order = longestFirst({ ...noTimes(), files: { short: [2], long: [100], longest: [200] } })
  expect(['short', 'new', 'long', 'longest'].sort(order)).toEqual(['longest', 'long', 'new', 'short'])
})

test('shards hold every file once, and take about the same time', () => {
  const times = { ...noTimes(), files: { a: [10], b: [60], c: [40], d: [20] } } as const
  expect(splitIntoShards(['a', 'b', 'c', 'd', 'new'], 2, times)).toEqual([
    ['b', 'd'],
    ['c', 'new', 'a'],
  ])
})
