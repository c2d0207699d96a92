/**
 * The two gRPC calls that Kobe makes to etcd. Its JSON gateway would be simpler, but that is often turned off, and it fails
 * when the server's certificate is not also a client certificate.
 */
import { connect, type IncomingHttpHeaders } from 'node:http2'
import { errorMessage } from '../../base/error-message.ts'
import { isRecord } from '../../base/is-record.ts'

export interface EtcdAccess {
  readonly endpoints: readonly string[]
  /** In PEM. */
  readonly tls?: { readonly ca: string; readonly cert?: string; readonly key?: string } | undefined
}

const TIMEOUT_MS = 10_000
/** Field 9 of a RangeRequest. */
const COUNT_ONLY = [0x48, 1]

/** Proves that the store has a quorum and admits the client. `prefix` ends with a slash. @throws Error with the reason of each endpoint */
export const checkAccess = (access: EtcdAccess, prefix: string): Promise<void> =>
  callAny(access, 'Range', [...rangeOf(prefix), ...COUNT_ONLY])

/** `prefix` ends with a slash. @throws Error with the reason of each endpoint */
export const deleteKeys = (access: EtcdAccess, prefix: string): Promise<void> =>
  callAny(access, 'DeleteRange', rangeOf(prefix))

/** Fields 1 and 2 of both requests: the first key, and the first one after the range. `0` follows the slash. */
const rangeOf = (prefix: string): number[] => [...bytesField(1, prefix), ...bytesField(2, `${prefix.slice(0, -1)}0`)]

const bytesField = (field: number, text: string): number[] => [
  field * 8 + 2,
  ...varint(Buffer.byteLength(text)),
  ...Buffer.from(text),
]

const varint = (value: number): number[] => (value < 128 ? [value] : [128 + (value % 128), ...varint(value >> 7)])

async function callAny({ endpoints, tls }: EtcdAccess, method: string, message: readonly number[]): Promise<void> {
  const frame = Buffer.from([0, 0, 0, 0, 0, ...message])
  frame.writeUInt32BE(message.length, 1)
  const failures: string[] = []
  for (const endpoint of endpoints) {
    try {
      return await call(endpoint, tls, method, frame)
    } catch (error) {
      failures.push(`${endpoint}: ${reasonOf(error)}`)
    }
  }
  throw new Error(failures.join('; '))
}

/** OpenSSL wraps its reason in codes and the name of a source file. */
const reasonOf = (error: unknown): string =>
  isRecord(error) && typeof error['reason'] === 'string' ? error['reason'] : errorMessage(error)

async function call(endpoint: string, tls: EtcdAccess['tls'], method: string, frame: Buffer): Promise<void> {
  const session = connect(endpoint, { ...tls })
  const timer = setTimeout(() => session.destroy(new Error(`no answer within ${TIMEOUT_MS / 1000} s`)), TIMEOUT_MS)
  try {
    const answer = await new Promise<IncomingHttpHeaders>((resolve, reject) => {
      const headers: IncomingHttpHeaders = {}
      const collect = (more: IncomingHttpHeaders): unknown => Object.assign(headers, more)
      session.on('error', reject)
      session
        .request({
          ':method': 'POST',
          ':path': `/etcdserverpb.KV/${method}`,
          'content-type': 'application/grpc',
          te: 'trailers',
        })
        .on('response', collect)
        .on('trailers', collect)
        .on('error', (error: Error) => reject(error.cause ?? error))
        .on('close', () => resolve(headers))
        .resume()
        .end(frame)
    })
    if (answer['grpc-status'] !== '0')
      throw new Error(String(answer['grpc-message'] || 'it does not answer as etcd does'))
  } finally {
    clearTimeout(timer)
    session.destroy()
  }
}
