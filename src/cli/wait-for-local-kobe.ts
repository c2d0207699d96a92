/**
 * Lets a command wait for a `kobe up` that is still starting. In `kobe up & kobe with-lease --wait-timeout 5m ...`, the
 * client may look for its endpoint before `kobe up` has written it.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { findUpwards, LOCK_FILE } from '../client/config-files.ts'
import { systemClock } from '../client/retry.ts'
import { CLIENT_FILE, configFiles, type TargetFlags } from '../client/target.ts'
import type { Environment } from '../config.ts'
import type { CliIo } from './cli-io.ts'
import type { Output } from './terminal/output.ts'

/** How long to wait for a starting `kobe up` to appear, before assuming that none was launched. */
const APPEAR_TIMEOUT_MS = 30_000
const POLL_MS = 100

interface Wait extends Pick<CliIo, 'cwd' | 'signal' | 'clock'> {
  readonly env: Environment
  readonly output: Output
  readonly timeoutMs: number
}

/** Returns at once if an endpoint is configured. Otherwise, waits until a `kobe up` is ready or has failed, or until the timeout passes. */
export async function waitForLocalKobe(flags: TargetFlags, wait: Wait): Promise<void> {
  const { env, cwd, signal, output, clock = systemClock } = wait
  const find = (name: string) => findUpwards(cwd, join(env.stateDir, name))
  if ((flags.endpoint ?? flags.target ?? env.endpoint ?? env.target ?? find(CLIENT_FILE)) !== undefined) return
  if ((await configFiles(env, cwd)).some(({ currentTarget }) => currentTarget !== undefined)) return
  output.progress('no endpoint is known yet; waiting for `kobe up` to start here')
  const startedAt = clock.now()
  let hasAppeared = false
  while (clock.now() - startedAt < wait.timeoutMs) {
    const starting = isStarting(find(LOCK_FILE))
    hasAppeared ||= starting
    const isOver = hasAppeared || find(CLIENT_FILE) !== undefined || clock.now() - startedAt >= APPEAR_TIMEOUT_MS
    if (!starting && isOver) break
    await clock.pause(POLL_MS, { signal })
  }
  output.progressDone()
}

function isStarting(lockFile: string | undefined): boolean {
  if (lockFile === undefined) return false
  try {
    const { pid, starting } = JSON.parse(readFileSync(lockFile, 'utf8'))
    return starting === true && process.kill(pid, 0)
  } catch {
    // The lock file is gone or not written yet, or its process has died, so no start is under way.
    return false
  }
}
