import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { createOperatorLog } from '../../../src/operator/start/operator-log.ts'

test('the log keeps its newest lines in five files that only their owner can read', () => {
  const dir = mkdtempSync(join(tmpdir(), 'kobe-log-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const file = join(dir, 'operator.log')
  writeFileSync(file, 'of an earlier run\n', { mode: 0o644 })
  const { log } = createOperatorLog('info', file, 'off')
  expect(statSync(file).mode & 0o777).toBe(0o600)

  const filler = 'x'.repeat(512 * 1024)
  for (let line = 0; line < 210; line += 1) log.info({ line, filler }, 'filled')

  const files = readdirSync(dir).sort().reverse()
  expect(files).toEqual(['.4', '.3', '.2', '.1', ''].map((age) => `operator.log${age}`))
  expect(files.map((name) => statSync(join(dir, name)).mode & 0o777)).toEqual(Array(5).fill(0o600))
  const lines = files.flatMap((name) => [...readFileSync(join(dir, name), 'latin1').matchAll(/"line":(\d+)/g)])
  expect(lines.map(([, line]) => Number(line))).toEqual(Array.from({ length: 170 }, (_, index) => 40 + index))
})
