/** Writes responses and errors to the connection. */

import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { promisify } from 'node:util'
import { errorMessage } from '../../../base/error-message.ts'
import { ApiError, conflict, internalError, MODIFIED, NoSuchPage, storageFailed } from '../errors.ts'
import type { Answer } from '../handlers/api-request.ts'
import { StaleEntryError } from '../store/store.ts'
import { StoreError } from '../store/store-error.ts'
import { nextTurn } from '../turns.ts'
import { warningHeaders } from './warning-headers.ts'

/** The size from which a response is compressed. Smaller bodies cost more to compress than to send `[k8s]`. */
const GZIP_FROM_BYTES = 128 * 1024

/** A streamed list is aborted if the client reads nothing for this long, because the response keeps a snapshot of the list in memory. */
const STALLED_MS = 60_000
const GZIP_HEADERS = { 'Content-Encoding': 'gzip', Vary: 'Accept-Encoding' }

export async function sendAnswer(http: IncomingMessage, response: ServerResponse, answer: Answer): Promise<void> {
  const { status } = answer
  let { body } = answer
  const headers = headersOf(answer, response)
  if (answer.etag !== undefined && http.headers['if-none-match']?.includes(answer.etag)) {
    response.writeHead(304, headers).end()
    return
  }
  if (typeof body !== 'string' && !Buffer.isBuffer(body)) {
    const gzip = acceptsGzip(http)
    return await sendParts(response.writeHead(status, gzip ? { ...headers, ...GZIP_HEADERS } : headers), body, gzip)
  }
  if (body.length >= GZIP_FROM_BYTES && acceptsGzip(http)) {
    body = await compress(body)
    Object.assign(headers, GZIP_HEADERS)
  }
  headers['Content-Length'] = Buffer.byteLength(body)
  response.writeHead(status, headers)
  // A string body is sent in one write with the headers.
  response.end(http.method === 'HEAD' ? undefined : body)
}

function headersOf(answer: Answer, response: ServerResponse): OutgoingHttpHeaders {
  const { contentType, warnings = [] } = answer
  const headers: OutgoingHttpHeaders = { 'Cache-Control': answer.cacheControl ?? 'no-cache, private' }
  if (contentType !== '') headers['Content-Type'] = contentType
  if (answer.expiresAt !== undefined) headers['Expires'] = new Date(answer.expiresAt).toUTCString()
  if (answer.etag !== undefined) headers['ETag'] = answer.etag
  if (answer.location !== undefined) headers['Location'] = answer.location
  const known = response.getHeader('Warning')
  if (warnings.length > 0) headers['Warning'] = warningHeaders(warnings, Array.isArray(known) ? known : [])
  if (answer.retryAfterSeconds !== undefined) headers['Retry-After'] = String(answer.retryAfterSeconds)
  return headers
}

async function sendParts(
  response: ServerResponse,
  parts: Iterable<string> | AsyncIterable<string>,
  gzip: boolean,
): Promise<void> {
  const stalled = setTimeout(() => response.destroy(), STALLED_MS).unref()
  async function* paced(): AsyncGenerator<string> {
    for await (const part of parts) {
      yield part
      stalled.refresh()
      await nextTurn()
    }
  }
  try {
    if (gzip) await pipeline(paced, (await import('node:zlib')).createGzip({ level: 1 }), response)
    else await pipeline(paced, response)
  } finally {
    clearTimeout(stalled)
  }
}

async function compress(body: string | Buffer): Promise<Buffer> {
  const { gzip } = await import('node:zlib')
  return await promisify(gzip)(body, { level: 1 })
}

function acceptsGzip(http: IncomingMessage): boolean {
  return String(http.headers['accept-encoding'] ?? '').includes('gzip')
}

/** Converts any error to an ApiError. `unforeseen` is true if the error was unexpected. */
export function toApiError(error: unknown): { error: ApiError; unforeseen: boolean } {
  if (error instanceof ApiError) return { error, unforeseen: false }
  if (error instanceof StaleEntryError) {
    return { error: conflict({ group: '', plural: 'objects' }, '', MODIFIED), unforeseen: false }
  }
  if (error instanceof StoreError)
    return { error: storageFailed(error.message, error), unforeseen: error.code !== 'Full' }
  return { error: internalError(errorMessage(error), error), unforeseen: true }
}

export function failureAnswer(error: ApiError): Answer {
  if (error instanceof NoSuchPage) return { status: 404, contentType: 'text/plain; charset=utf-8', body: error.text }
  const seconds = error.details?.retryAfterSeconds
  return {
    status: error.code,
    contentType: 'application/json',
    body: JSON.stringify(error.toStatus()),
    ...(seconds === undefined ? {} : { retryAfterSeconds: seconds }),
  }
}
