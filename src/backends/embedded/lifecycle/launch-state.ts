/** Defines the member states that a launcher reports, and maps system errors to them. */

import { noSpaceMessage } from '../../../api/member-messages.ts'
import { codeOf } from '../../../base/error-code.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { isEngineName } from '../container-engine/engine.ts'
import type { MemberRecord, Storage } from '../records/member-record.ts'

export interface LaunchState {
  readonly state: 'Provisioning' | 'Running' | 'Unschedulable' | 'Failed'
  /** A description of the state and, if something is wrong, of what to do. */
  readonly message: string
  /** A stable code for why the member is `Failed` or `Unschedulable`, or for why its last start failed while it is `Provisioning`. */
  readonly code?: string
  /** The error of the last crash while the member is `Provisioning`. */
  readonly lastCrash?: string
  /** The storage type that the member was created with. It may be missing from a state that reports an error. */
  readonly storage?: Storage
  /** The ID of the process that hosts the member, if it is known. It is not set for a `Failed` member. */
  readonly pid?: number
  /** The member's address as `https://host:port`. It is set only while the member is running. */
  readonly url?: string
  /** A description of each stored object that is corrupt. It is set only while the member is running and has such objects. */
  readonly damaged?: readonly string[]
  /** The message for the user if the storage has lost acknowledged writes. */
  readonly lostWrites?: string
}

export interface RemovalState {
  readonly gone: boolean
  readonly remaining: readonly string[]
}

export const removed: RemovalState = { gone: true, remaining: [] }

export function memberUrl(record: MemberRecord): string {
  const host = record.host.includes(':') ? `[${record.host}]` : record.host
  return `https://${host}:${record.port}`
}

type Advice = (path: string) => string

const adviceOf: Readonly<Record<string, Advice>> = {
  ENOSPC: noSpaceMessage,
  EDQUOT: (path) => `the disk quota for ${path} is used up: free some space`,
  EACCES: (path) => `cannot write to ${path}: give this user write permission`,
  EPERM: (path) => `cannot write to ${path}: give this user write permission`,
  EROFS: (path) => `${path} is on a read-only file system: choose another state folder`,
  EMFILE: () => 'too many open files: raise the limit (ulimit -n)',
  ENFILE: () => 'the system has too many open files: raise its limit',
  EAGAIN: () => 'the system starts no more processes: raise the limit (ulimit -u), or lower the size of the pools',
  ENOMEM: () => 'the system has no memory for another process: lower the size of the pools',
}

/** The error codes which mean that the machine is out of resources. They map to the state Unschedulable instead of Failed. */
const fullHost: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT', 'EMFILE', 'ENFILE', 'EAGAIN', 'ENOMEM'])

export function describeLaunchError(error: unknown, path: string, nodePath: string): LaunchState {
  const code = codeOf(error) || 'StartFailed'
  const text = errorMessage(error)
  if (code !== 'ENOENT') {
    const state = fullHost.has(code) ? 'Unschedulable' : 'Failed'
    return { state, code, message: adviceOf[code]?.(path) ?? text }
  }
  if (isSpawnError(error)) {
    const message = isEngineName(String(error.path))
      ? `${error.path} is no longer on the PATH: install it again`
      : `${nodePath} cannot be run: install Node.js, or correct the path`
    return { state: 'Failed', code, message }
  }
  // Any other ENOENT is taken to mean that the member's folder was just removed. The next call then finds the member missing.
  return { state: 'Provisioning', code, message: text }
}

function isSpawnError(error: unknown): error is NodeJS.ErrnoException {
  return error instanceof Error && 'syscall' in error && String(error.syscall).startsWith('spawn')
}
