/**
 * A minimal gRPC client for etcd. etcd's JSON gateway would be simpler, but it is often turned off, and it fails when
 * the server's certificate is not also a client certificate.
 */
import { connect, type IncomingHttpHeaders } from 'node:http2'
import { errorMessage } from '../base/error-message.ts'
import { isRecord } from '../base/is-record.ts'

export interface EtcdAccess {
  readonly endpoints: readonly string[]
  /** The CA certificate and, optionally, a client certificate and key, all in PEM. */
  readonly tls?: { readonly ca: string; readonly cert?: string; readonly key?: string } | undefined
  /** How long to wait for each endpoint. Default: 10. */
  readonly timeoutSeconds?: number
}

export interface ListedMember {
  /** The member's ID: a 64-bit number, written in decimal. */
  readonly ID: string
  /** The member's name, which is empty if the member has been added but never started. */
  readonly name: string
  readonly peerURLs: readonly string[]
  readonly isLearner: boolean
}

/** The error that a call throws when all endpoints have failed. Its message gives the reason for each endpoint. */
export class EtcdError extends Error {
  override readonly name = 'EtcdError'
  /** The gRPC status, if the last endpoint answered with one. */
  readonly code: number | undefined

  constructor(message: string, code?: number) {
    super(message)
    this.code = code
  }
}

const NOT_ETCD = 'it does not answer as etcd does'
const MAX_ANSWER_BYTES = 1 << 20
/** The protobuf encoding of `count_only = true`, field 9 of a RangeRequest. */
const COUNT_ONLY = [0x48, 1]
/** The protobuf encoding of `linearizable = true`, field 1 of a MemberListRequest. Without it, a follower may return an outdated list. */
const LINEARIZABLE = [0x08, 1]

/** Counts the keys under `prefix` to check that etcd has a quorum and accepts this client. `prefix` must end with a slash. */
export const checkAccess = (access: EtcdAccess, prefix: string): Promise<unknown> =>
  callAny(access, 'KV/Range', [...rangeOf(prefix), ...COUNT_ONLY])

/** Deletes all keys under `prefix`, which must end with a slash. */
export const deleteKeys = (access: EtcdAccess, prefix: string): Promise<unknown> =>
  callAny(access, 'KV/DeleteRange', rangeOf(prefix))

export async function listMembers(access: EtcdAccess): Promise<ListedMember[]> {
  const { 2: members = [] } = await callAny(access, 'Cluster/MemberList', LINEARIZABLE)
  return members
    .filter((member) => typeof member !== 'bigint')
    .map((member) => {
      const { 1: id = [], 2: name = [], 3: peerURLs = [], 5: isLearner = [] } = decode(member)
      return { ID: id.join(), name: name.join(), peerURLs: peerURLs.map(String), isLearner: isLearner.includes(1n) }
    })
}

/** Resolves with the ID of the leader, if there is one. */
export async function findLeader(access: EtcdAccess): Promise<string | undefined> {
  const { 4: leader } = await callAny(access, 'Maintenance/Status', [])
  return leader?.join()
}

/** Transfers leadership to the member `toId`. Only the current leader accepts this call. */
export const moveLeader = (access: EtcdAccess, toId: string): Promise<unknown> =>
  callAny(access, 'Maintenance/MoveLeader', idField(toId))

export const removeMember = (access: EtcdAccess, id: string): Promise<unknown> =>
  callAny(access, 'Cluster/MemberRemove', idField(id))

const idField = (id: string): number[] => [0x08, ...varint(BigInt(id))]

/**
 * Encodes `key` and `range_end` (fields 1 and 2 of Range and DeleteRange) for all keys under `prefix`. The range ends
 * at the prefix with its final slash replaced by `0`, the next character in ASCII.
 */
const rangeOf = (prefix: string): number[] => [...bytesField(1, prefix), ...bytesField(2, `${prefix.slice(0, -1)}0`)]

const bytesField = (field: number, text: string): number[] => [
  field * 8 + 2,
  ...varint(BigInt(Buffer.byteLength(text))),
  ...Buffer.from(text),
]

const varint = (value: bigint): number[] =>
  value < 128n ? [Number(value)] : [128 + Number(value % 128n), ...varint(value >> 7n)]

/** The values of a protobuf message, keyed by field number. The etcd responses that Kobe reads contain only integers and bytes. */
type Fields = Record<number, (bigint | Buffer)[]>

function decode(message: Buffer): Fields {
  const fields: Fields = {}
  let at = 0
  function take(length: number): Buffer {
    at += length
    if (at > message.length) throw new EtcdError(NOT_ETCD)
    return message.subarray(at - length, at)
  }
  function integer(): bigint {
    const byte = BigInt(take(1).readUInt8())
    return byte < 128n ? byte : byte - 128n + (integer() << 7n)
  }
  while (at < message.length) {
    const tag = Number(integer())
    if (tag % 8 !== 0 && tag % 8 !== 2) throw new EtcdError(NOT_ETCD)
    fields[tag >> 3] ??= []
    fields[tag >> 3]?.push(tag % 8 === 0 ? integer() : take(Number(integer())))
  }
  return fields
}

async function callAny(access: EtcdAccess, method: string, message: readonly number[]): Promise<Fields> {
  const frame = Buffer.from([0, 0, 0, 0, 0, ...message])
  frame.writeUInt32BE(message.length, 1)
  const failures: string[] = []
  let code: number | undefined
  for (const endpoint of access.endpoints) {
    try {
      return await call(endpoint, access, method, frame)
    } catch (error) {
      code = error instanceof EtcdError ? error.code : undefined
      failures.push(`${endpoint}: ${reasonOf(error)}`)
    }
  }
  throw new EtcdError(failures.join('; '), code)
}

/** Returns an error's text. For an OpenSSL error that is its `reason`, because its message also has codes and a source file's name. */
const reasonOf = (error: unknown): string =>
  isRecord(error) && typeof error['reason'] === 'string' ? error['reason'] : errorMessage(error)

async function call(endpoint: string, access: EtcdAccess, method: string, frame: Buffer): Promise<Fields> {
  const { tls, timeoutSeconds = 10 } = access
  let body = Buffer.alloc(0)
  const session = connect(endpoint, { ...tls })
  const timer = setTimeout(
    () => session.destroy(new Error(`no answer within ${timeoutSeconds} s`)),
    timeoutSeconds * 1000,
  )
  try {
    const answer = await new Promise<IncomingHttpHeaders>((resolve, reject) => {
      const headers: IncomingHttpHeaders = {}
      const collect = (more: IncomingHttpHeaders): unknown => Object.assign(headers, more)
      session.on('error', reject)
      session
        .request({
          ':method': 'POST',
          ':path': `/etcdserverpb.${method}`,
          'content-type': 'application/grpc',
          te: 'trailers',
        })
        .on('response', collect)
        .on('trailers', collect)
        .on('error', (error: Error) => reject(error.cause ?? error))
        .on('close', () => resolve(headers))
        .on('data', (chunk: Buffer) => {
          body = Buffer.concat([body, chunk])
          if (body.length > MAX_ANSWER_BYTES) session.destroy(new Error(NOT_ETCD))
        })
        .end(frame)
    })
    if (answer['grpc-status'] !== '0')
      throw new EtcdError(String(answer['grpc-message'] || NOT_ETCD), Number(answer['grpc-status']) || undefined)
    return decode(body.subarray(5))
  } finally {
    clearTimeout(timer)
    session.destroy()
  }
}
