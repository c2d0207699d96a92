/**
 * Defines how the launcher talks to the process that hosts members with isolation `shared`. The protocol is HTTP with
 * JSON, over a socket that only this user can open. All requests may be repeated, and get 503 while the process is
 * exiting.
 * - `POST /start` takes a MemberRequest. It returns 200 once the member answers, or 422 if the start fails.
 * - `POST /stop` takes a MemberRequest. It returns 200 once that launch is no longer running.
 * - `GET /members` returns HostedMembers.
 */
import { parseJson } from '../../../base/parse-json.ts'
import { CorruptRecordError, type Launch } from '../records/member-record.ts'
export interface MemberRequest {
  /** The member's folder. */
  readonly folder: string
  /** The ID of the member's launch. */
  readonly launch: string
}

export interface HostedMembers {
  readonly members: readonly { readonly folder: string; readonly launch: string; readonly port: number }[]
}

export function parseMemberRequest(text: string): MemberRequest {
  const value: unknown = JSON.parse(text)
  const isRequest =
    typeof value === 'object' &&
    value !== null &&
    'folder' in value &&
    'launch' in value &&
    typeof value.folder === 'string' &&
    typeof value.launch === 'string'
  if (!isRequest) throw new TypeError('a request names a folder and a launch')
  return { folder: String(value.folder), launch: String(value.launch) }
}

/** The files in the folder of the shared process. `host.json` records which launch of that process is the current one. */
export const hostFile = { record: 'host.json', log: 'log.txt' } as const

export interface HostRecord {
  readonly launch: Launch
  /** The path of the socket on which the process listens for the launcher. */
  readonly socket: string
}

export function parseHostRecord(text: string, path: string): HostRecord {
  const value: unknown = parseJson(text)
  const isHost = typeof value === 'object' && value !== null && 'launch' in value && 'socket' in value
  if (!isHost || typeof value.socket !== 'string' || typeof value.launch !== 'object')
    throw new CorruptRecordError(`${path} is not a record of this version: remove it`)
  return value as object as HostRecord
}
