/** The identity, readiness and log of a member's own process. */

import { closeSync, copyFileSync, ftruncateSync, statSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { identify, type ProcessIdentity } from '../processes/process-identity.ts'
import { memberFile } from '../records/member-record.ts'

/** The parent holds the other end of this descriptor, if it still lives. */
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
    // EPIPE: the parent died. EBADF: started by hand.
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

/** A member holds at most twice this, with the previous log. */
const maxLogBytes = 1024 * 1024
const stdout = 1

/** The descriptor was opened for appending, so the next line goes to the new end. A line written meanwhile may be lost. */
export function keepLogBounded(folder: string): void {
  const path = join(folder, memberFile.log)
  const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0
  if (size <= maxLogBytes) return
  copyFileSync(path, join(folder, memberFile.previousLog))
  ftruncateSync(stdout)
}
