/** Explains why a control plane could not start and what to do. Members load this file, so it imports nothing heavy. */

import { noSpaceMessage } from '../../../api/member-messages.ts'
import { errorMessage } from '../../../base/error-message.ts'
import type { FailureCode, MemberRecord } from '../records/member-record.ts'
import { memberFile } from '../records/member-record.ts'

interface StartFailure {
  readonly code: FailureCode
  readonly message: string
}

const codeOfError: Readonly<Record<string, FailureCode>> = {
  EADDRINUSE: 'PortTaken',
  ENOSPC: 'NoSpace',
  EDQUOT: 'NoSpace',
  EACCES: 'NoPermission',
  EPERM: 'NoPermission',
  EROFS: 'NoPermission',
  // The following keys are the codes of the control plane's StoreError.
  Corrupt: 'StorageCorrupt',
  TooNew: 'StorageTooNew',
  Unreadable: 'NoPermission',
  Locked: 'StorageLocked',
  WriteFailed: 'NoSpace',
}

/** Maps SQLite's primary result codes (https://www.sqlite.org/rescode.html) to failure codes. */
const codeOfSqliteError: ReadonlyMap<number, FailureCode> = new Map([
  [3, 'NoPermission'],
  [8, 'NoPermission'],
  [11, 'StorageCorrupt'],
  [13, 'NoSpace'],
  [14, 'NoPermission'],
  [26, 'StorageCorrupt'],
])

const primarySqliteCode = 0xff

export function describeStartFailure(error: unknown, record: MemberRecord, folder: string): StartFailure {
  const code = failureCode(error)
  return { code, message: messageOf(code, record, folder) ?? errorMessage(error) }
}

/** Returns the failure code of the first error in the `cause` chain that has a known code. */
function failureCode(error: unknown): FailureCode {
  for (let cause: unknown = error; cause instanceof Error; cause = cause.cause) {
    const known = ownFailureCode(cause)
    if (known !== undefined) return known
  }
  return 'StartFailed'
}

function ownFailureCode(error: Error): FailureCode | undefined {
  if ('errcode' in error && typeof error.errcode === 'number')
    return codeOfSqliteError.get(error.errcode & primarySqliteCode)
  return 'code' in error && typeof error.code === 'string' ? codeOfError[error.code] : undefined
}

function messageOf(code: FailureCode, record: MemberRecord, folder: string): string | undefined {
  switch (code) {
    case 'PortTaken':
      return portTaken(record)
    case 'NoSpace':
      return noSpaceMessage(folder)
    case 'NoPermission':
      return `cannot write to ${folder}: give this user write permission`
    case 'StorageCorrupt':
      // The storage error already explains the problem, what was saved and what to do.
      return undefined
    case 'StorageTooNew':
      return `${folder}/${memberFile.data} was written by a later version of this program: start that version`
    case 'StorageLocked':
      return `${folder}/${memberFile.data} is open in another process: it is tried again`
    case 'ContainerEnded':
    case 'StartFailed':
      return undefined
  }
}

function portTaken({ host, port, everReady }: MemberRecord): string {
  const advice = everReady ? 'end that program: kubeconfigs name this port' : 'end that program, or choose another port'
  return `port ${port} of ${host} is taken by another program; ${advice}`
}
