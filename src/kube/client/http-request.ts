/** Request and response types shared by all transports. */
import { constants } from 'node:buffer'
import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'

import { omitUndefined } from '../../base/omit-undefined.ts'
import { ResponseTooLarge } from './cancellation.ts'
import type { Credentials } from './connection.ts'

export interface HttpRequest {
  readonly method: string
  /** The request's path, which starts with a slash and may include a query string. */
  readonly path: string
  readonly body?: string
  readonly contentType?: string
  readonly signal?: AbortSignal | undefined
  readonly onWarning?: ((message: string) => void) | undefined
  /** Allows the client to drop `managedFields` from the response, because the caller does not read it. */
  readonly slim?: boolean | undefined
  /**
   * Whether this is a page of a list. A page may be large, so it is requested with gzip. Unless the client limits the
   * size of responses, a page does not time out while data keeps arriving.
   */
  readonly isPage?: boolean
}

export interface HttpAnswer {
  readonly status: number
  readonly contentType: string
  readonly text: string
  readonly retryAfterSeconds?: number
  /** The values of all `Warning` headers, joined with commas. */
  readonly warning?: string
  /** The `Date` header, which is the server's time. */
  readonly date?: string
}

type Headers = Readonly<Record<string, string | string[] | undefined>>

/** Returns the method and the path without its query, such as `GET /api/v1/pods`, for use in messages. */
export function requestName(request: Pick<HttpRequest, 'method' | 'path'>): string {
  return `${request.method} ${request.path.split('?', 1)[0]}`
}

export const isEviction = ({ method, path }: HttpRequest): boolean =>
  method === 'POST' && /\/pods\/[^/]+\/eviction(\?|$)/.test(path)

/**
 * Returns the path in the server's URL, which must be put before the path of each request. It is empty if the API is
 * served at the root.
 */
export function pathPrefix(server: string): string {
  const { pathname } = new URL(server)
  return pathname === '/' ? '' : pathname
}

export function headersOf(
  request: HttpRequest,
  userAgent: string,
  credentials: Credentials,
): Record<string, string | string[]> {
  const body =
    request.body === undefined
      ? {}
      : {
          'content-type': request.contentType ?? 'application/json',
          'content-length': String(Buffer.byteLength(request.body)),
        }
  const encoding = request.isPage && { 'accept-encoding': 'gzip' }
  return { accept: 'application/json', 'user-agent': userAgent, ...encoding, ...body, ...credentials.headers }
}

/**
 * Builds an `HttpAnswer` from a raw response, and decompresses a gzipped body.
 * @throws ResponseTooLarge if the decompressed body exceeds `maxBytes`.
 */
export function answerOf(
  status: number,
  headers: Headers,
  body: Buffer,
  maxBytes: number,
): HttpAnswer | Promise<HttpAnswer> {
  if (headers['content-encoding'] !== 'gzip') return plainAnswer(status, headers, body.toString('utf8'))
  const options = { chunkSize: GUNZIP_CHUNK_BYTES, maxOutputLength: Math.min(maxBytes, constants.MAX_STRING_LENGTH) }
  return promisify(gunzip)(body, options).then(
    (plain) => plainAnswer(status, headers, plain.toString('utf8')),
    (error: NodeJS.ErrnoException) => {
      throw error.code === 'ERR_BUFFER_TOO_LARGE' ? new ResponseTooLarge(options.maxOutputLength) : error
    },
  )
}

/** The chunk size for decompression. It is large because each chunk takes one turn of the event loop. */
const GUNZIP_CHUNK_BYTES = 1 << 20

export function plainAnswer(status: number, headers: Headers, text: string): HttpAnswer {
  const retryAfter = retryAfterSeconds(headers['retry-after'])
  return omitUndefined({
    status,
    contentType: String(headers['content-type'] ?? ''),
    text,
    retryAfterSeconds: retryAfter,
    warning: headers['warning']?.toString(),
    date: headers['date']?.toString(),
  })
}

/** Returns the texts of the `Warning` headers, each of which has the form `299 - "text"`. */
export function warningsOf({ warning = '' }: HttpAnswer): string[] {
  return [...warning.matchAll(/299 \S+ "((?:[^"\\]|\\.)*)"/g)].map(([, text = '']) => text.replaceAll(/\\(.)/g, '$1'))
}

export function retryAfterSeconds(header: string | string[] | undefined): number | undefined {
  const seconds = header === undefined ? Number.NaN : Number(header)
  return Number.isFinite(seconds) && seconds >= 0 ? seconds : undefined
}
