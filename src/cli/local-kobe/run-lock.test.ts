import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { identify } from '../../backends/embedded/processes/process-identity.ts'
import { acquireRunLock, runningProcess } from './run-lock.ts'

let dir: string
let path: string
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'kobe-lock-'))
  path = join(dir, 'up.json')
})
afterEach(() => rmSync(dir, { recursive: true, force: true }))

test('reports the process that holds the lock, and how to stop it', async () => {
  const lock = await acquireRunLock(path)
  await expect(acquireRunLock(path)).rejects.toThrow(new RegExp(`process ${process.pid}.*kobe down`))
  lock.release()
  expect(existsSync(path)).toBe(false)
})

test('takes over the lock of a dead process', async () => {
  const child = spawn(process.execPath, ['-e', 'process.stdin.resume()'], { stdio: ['pipe', 'ignore', 'ignore'] })
  const identity = await identify(child.pid ?? -1)
  writeFileSync(path, JSON.stringify(identity))
  expect(await runningProcess(path)).toEqual(identity)
  child.kill('SIGKILL')
  await once(child, 'exit')
  expect(await runningProcess(path)).toBeUndefined()
  ;(await acquireRunLock(path)).release()
})

test('takes over the lock if another process has reused the PID', async () => {
  writeFileSync(path, JSON.stringify({ pid: process.pid, startTime: 'long ago' }))
  expect(await runningProcess(path)).toBeUndefined()
})

test('takes over a lock file that a crash truncated', async () => {
  writeFileSync(path, '{"pid":12')
  ;(await acquireRunLock(path)).release()
})
