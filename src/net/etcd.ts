/**
 * The gRPC calls that Kobe makes to etcd. Its JSON gateway would be simpler, but that is often turned off, and it fails
 * when the server's certificate is not also a client certificate.
 */
import { connect, type IncomingHttpHeaders } from 'node:http2'
import { errorMessage } from '../base/error-message.ts'
import { isRecord } from '../base/is-record.ts'

export interface EtcdAccess {
  readonly endpoints: readonly string[]
  /** In PEM. */
  readonly tls?: { readonly ca: string; readonly cert?: string; readonly key?: string } | undefined
  /** For each endpoint. Default: 10. */
  readonly timeoutSeconds?: number
}

export interface ListedMember {
  /** A 64-bit number, in decimal. */
  readonly ID: string
  /** Empty if the member has been added but never started. */
  readonly name: string
  readonly peerURLs: readonly string[]
  readonly isLearner: boolean
}

/** Every call throws this, with the reason of each endpoint. */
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
/** Field 9 of a RangeRequest. */
const COUNT_ONLY = [0x48, 1]
/** Field 1 of a MemberListRequest. A follower's own copy of the list may lag behind a change. */
const LINEARIZABLE = [0x08, 1]

/** Proves that the store has a quorum and admits the client. `prefix` ends with a slash. */
export const checkAccess = (access: EtcdAccess, prefix: string): Promise<unknown> =>
  callAny(access, 'KV/Range', [...rangeOf(prefix), ...COUNT_ONLY])

/** `prefix` ends with a slash. */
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

/** Only the leader accepts this. */
export const moveLeader = (access: EtcdAccess, toId: string): Promise<unknown> =>
  callAny(access, 'Maintenance/MoveLeader', idField(toId))

export const removeMember = (access: EtcdAccess, id: string): Promise<unknown> =>
  callAny(access, 'Cluster/MemberRemove', idField(id))

const idField = (id: string): number[] => [0x08, ...varint(BigInt(id))]

/** Fields 1 and 2 of both requests: the first key, and the first one after the range. `0` follows the slash. */
const rangeOf = (prefix: string): number[] => [...bytesField(1, prefix), ...bytesField(2, `${prefix.slice(0, -1)}0`)]

const bytesField = (field: number, text: string): number[] => [
  field * 8 + 2,
  ...varint(BigInt(Buffer.byteLength(text))),
  ...Buffer.from(text),
]

const varint = (value: bigint): number[] =>
  value < 128n ? [Number(value)] : [128 + Number(value % 128n), ...varint(value >> 7n)]

/** The values of a protobuf message by field number. Those of etcd hold only integers and bytes. */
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

/** OpenSSL wraps its reason in codes and the name of a source file. */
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
