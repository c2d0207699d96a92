/** Request and response types shared by all transports. */
import { constants } from 'node:buffer'
import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'

import { omitUndefined } from '../../base/omit-undefined.ts'
import { ResponseTooLarge } from './cancellation.ts'
import type { Credentials } from './connection.ts'

export interface HttpRequest {
  readonly method: string
  /** Starts with a slash; may hold a query. */
  readonly path: string
  readonly body?: string
  readonly contentType?: string
  readonly signal?: AbortSignal | undefined
  readonly onWarning?: ((message: string) => void) | undefined
  /** The caller does not read `managedFields`. */
  readonly slim?: boolean | undefined
  /** The response may be long, so it is compressed, and may take any time while data arrives. */
  readonly isPage?: boolean
}

export interface HttpAnswer {
  readonly status: number
  readonly contentType: string
  readonly text: string
  readonly retryAfterSeconds?: number
  /** The `Warning` headers, joined. */
  readonly warning?: string
}

type Headers = Readonly<Record<string, string | string[] | undefined>>

/** `GET /api/v1/pods` without the query, for messages. */
export function requestName(request: Pick<HttpRequest, 'method' | 'path'>): string {
  return `${request.method} ${request.path.split('?', 1)[0]}`
}

/** The path under which the API is served, before that of a request. */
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

/** @throws ResponseTooLarge */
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

/** Each chunk takes a turn of the event loop. */
const GUNZIP_CHUNK_BYTES = 1 << 20

export function plainAnswer(status: number, headers: Headers, text: string): HttpAnswer {
  const retryAfter = retryAfterSeconds(headers['retry-after'])
  return omitUndefined({
    status,
    contentType: String(headers['content-type'] ?? ''),
    text,
    retryAfterSeconds: retryAfter,
    warning: headers['warning']?.toString(),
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
