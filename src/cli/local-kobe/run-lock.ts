/** Allows one `kobe up` per state directory. The lock records PID and start time, so a dead process never blocks it. */
import { closeSync, openSync, readFileSync, rmSync, writeSync } from 'node:fs'
import { identify, isAlive, type ProcessIdentity } from '../../backends/embedded/processes/process-identity.ts'
import { writePrivate } from '../../client/save-file.ts'
import { ConfigError } from '../../config.ts'
import { systemClock } from '../../kube/clock.ts'
import type { ScreenFacts } from './screen.ts'

interface StartReport {
  readonly facts: ScreenFacts
  /** From `comparableOptions`. */
  readonly options: Readonly<Record<string, unknown>>
  /** The lines of the warnings during the start. */
  readonly notes: readonly string[]
  /** Why the default pool was not ready as requested at that time. */
  readonly problem: string | undefined
}

/** The report is missing during the start, and for a Kobe of an earlier release. */
export interface RunningKobe extends ProcessIdentity, Partial<StartReport> {
  /** It has not printed its summary yet. */
  readonly starting?: boolean
}

export interface RunLock {
  /** Tells `kobe up --detach` and waiting clients that the start is over. */
  markStarted(report: StartReport): void
  release(): void
}

const WRITE_TIME_MS = 500

/** Throws a `ConfigError` that names the running process when there is one. */
export async function acquireRunLock(path: string): Promise<RunLock> {
  const self = await identify(process.pid)
  if (self === undefined) throw new Error('cannot find this process in the process table')
  for (let attempt = 0; attempt < 3; attempt += 1) {
    if (createExclusively(path, { ...self, starting: true })) {
      return {
        markStarted: (report) => writePrivate(path, `${JSON.stringify({ ...self, ...report })}\n`),
        release: () => rmSync(path, { force: true }),
      }
    }
    // A process that starts at the same moment may have created the file and not written it yet.
    if (readHolder(path) === undefined) await systemClock.after(WRITE_TIME_MS)
    const holder = readHolder(path)
    if (holder !== undefined && (await isAlive(holder))) {
      throw new ConfigError(
        `Kobe is already running in this state directory (process ${holder.pid}); stop it with \`kobe down\`, or choose another --state-dir`,
      )
    }
    rmSync(path, { force: true })
  }
  throw new ConfigError(`${path} keeps being taken by other processes; is something starting Kobe in a loop?`)
}

/** The lock holder, if it is alive. */
export async function runningProcess(path: string): Promise<RunningKobe | undefined> {
  const holder = readHolder(path)
  return holder !== undefined && (await isAlive(holder)) ? holder : undefined
}

function createExclusively(path: string, self: RunningKobe): boolean {
  let file: number
  try {
    file = openSync(path, 'wx', 0o600)
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'EEXIST') return false
    throw error
  }
  writeSync(file, `${JSON.stringify(self)}\n`)
  closeSync(file)
  return true
}

function readHolder(path: string): RunningKobe | undefined {
  try {
    const value: Partial<RunningKobe> = JSON.parse(readFileSync(path, 'utf8'))
    if (typeof value.pid !== 'number' || typeof value.startTime !== 'string') return undefined
    return { ...value, pid: value.pid, startTime: value.startTime }
  } catch {
    // Missing or truncated, so there is no holder.
    return undefined
  }
}
