import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { addTimes, longestFirst, noTimes, readTimes } from './times.ts'

test('a run replaces its own times, keeps the others, and drops files that are gone', () => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'kobe-times-'))
  const path = join(dir.path, 'times.json')
  addTimes(path, { stages: { e2e: 9 }, tools: {}, files: { LICENSE: 1, NOTICE: 2, 'gone.test.ts': 3 } })
  addTimes(path, { stages: {}, tools: { image: 60 }, files: { NOTICE: 4.6 } })
  expect(readTimes(path)).toEqual({ stages: { e2e: 9 }, tools: { image: 60 }, files: { LICENSE: 1, NOTICE: 5 } })
})

test('long files start first, and new ones before short ones', () => {
  const order = longestFirst({ ...noTimes(), files: { short: 2, long: 100, longest: 200 } })
  expect(['short', 'new', 'long', 'longest'].sort(order)).toEqual(['longest', 'long', 'new', 'short'])
})
