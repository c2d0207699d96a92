/** Lets a member's process find its own identity, announce that it is ready, and write its log. */

import { closeSync, copyFileSync, ftruncateSync, statSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { identify, type ProcessIdentity } from '../processes/process-identity.ts'
import { memberFile } from '../records/member-record.ts'

/** The file descriptor of the pipe on which this process tells its parent that it is ready. The parent may have exited by then. */
export const readyDescriptor = 3

export async function ownIdentity(): Promise<ProcessIdentity> {
  const identity = await identify(process.pid)
  if (identity === undefined) throw new Error(`process ${process.pid} cannot find itself in the process table`)
  return identity
}

/** Notifies the parent immediately, if it is still running. Other processes read `ready.json`. */
export function announceReady(): void {
  try {
    writeSync(readyDescriptor, 'ready\n')
    closeSync(readyDescriptor)
  } catch (error) {
    // Nobody is listening: EPIPE means that the parent has died, and EBADF that the process was started by hand.
    if (error instanceof Error && 'code' in error && (error.code === 'EPIPE' || error.code === 'EBADF')) return
    throw error
  }
}

export function logLine(text: string): void {
  process.stderr.write(`${new Date().toISOString()} ${text}\n`)
}

export function logError(error: unknown, context: string): void {
  const stack = error instanceof Error ? error.stack : undefined
  logLine(`${context}: ${stack ?? error}`)
}

/** The size at which the log is rotated. With the previous log, a member keeps about twice this much. */
const maxLogBytes = 1024 * 1024
const stdout = 1

/**
 * Rotates the log when it is too large, by copying and then truncating it. This works because stdout was opened for
 * appending. A line that is written between the two steps may be lost.
 */
export function keepLogBounded(folder: string): void {
  const path = join(folder, memberFile.log)
  const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0
  if (size <= maxLogBytes) return
  copyFileSync(path, join(folder, memberFile.previousLog))
  ftruncateSync(stdout)
}
