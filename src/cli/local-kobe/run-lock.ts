/**
 * The lock file that allows only one `kobe up` per state directory. It records the PID and start time of its holder, so
 * the lock of a dead process never blocks a new start.
 */
import { closeSync, openSync, readFileSync, rmSync, writeSync } from 'node:fs'
import { identify, isAlive, type ProcessIdentity } from '../../backends/embedded/processes/process-identity.ts'
import { writePrivate } from '../../client/save-file.ts'
import { ConfigError } from '../../config.ts'
import { systemClock } from '../../kube/clock.ts'
import type { ScreenFacts } from './screen.ts'

interface StartReport {
  readonly facts: ScreenFacts
  /** The options of the start, as returned by `comparableOptions`. */
  readonly options: Readonly<Record<string, unknown>>
  /** The lines of the warnings that were printed during the start. */
  readonly notes: readonly string[]
  /** Why the default pool was not ready as requested when the start ended, or undefined if it was ready. */
  readonly problem: string | undefined
}

/** The content of the lock file. The `StartReport` fields are missing while Kobe is starting, and if an older version wrote the file. */
export interface RunningKobe extends ProcessIdentity, Partial<StartReport> {
  /** True until Kobe has finished starting and has printed its summary. */
  readonly starting?: boolean
}

export interface RunLock {
  /** Writes the report to the lock file, which tells `kobe up --detach` and waiting clients that the start has finished. */
  markStarted(report: StartReport): void
  release(): void
}

const WRITE_TIME_MS = 500

/**
 * Takes the lock of a state directory, replacing one that a dead process left.
 * @throws ConfigError if a running process holds the lock.
 */
export async function acquireRunLock(path: string): Promise<RunLock> {
  const self = await identify(process.pid)
  if (self === undefined) throw new Error('cannot find this process in the process table')
  for (let attempt = 0; attempt < 3; attempt += 1) {
    if (createExclusively(path, { ...self, starting: true })) {
      return {
        markStarted: (report) =>
          writePrivate(path, `${JSON.stringify({ ...self, ...report })}\n`, { isTransient: true }),
        release: () => rmSync(path, { force: true }),
      }
    }
    // An unreadable lock file gets a second chance, because a process that is starting at the same moment may have
    // created it and not written it yet.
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

/** Returns the process that holds the lock file at `path`, or undefined if none does or it has died. */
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
    // A missing or truncated lock file means that nobody holds the lock.
    return undefined
  }
}
