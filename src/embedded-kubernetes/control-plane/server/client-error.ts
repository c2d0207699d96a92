/** Responds to malformed HTTP requests with a Status, so that clients such as kubectl can report the cause. */

import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { nodeHttp } from '../../../net/node-http.ts'
import { ApiError } from '../errors.ts'

/**
 * The maximum length of a URL, which is the same as in Go's HTTP server. The same amount again is allowed for headers.
 * Both are buffered in memory until the request starts.
 */
const MAX_URL_BYTES = 1 << 20
export const MAX_HEAD_BYTES = 2 * MAX_URL_BYTES

/** @throws ApiError 414 if the URL is too long. */
export function checkUrl({ url = '' }: IncomingMessage): void {
  if (url.length <= MAX_URL_BYTES) return
  throw new ApiError(414, 'RequestURITooLong', `the URL is too long: limit is ${MAX_URL_BYTES}`)
}

/**
 * Makes the server answer malformed HTTP with a Status.
 * @param open the unfinished responses. A connection that has one is closed instead, because a Status would corrupt
 * that response.
 */
export function answerClientErrors(server: Server, open: ReadonlySet<ServerResponse>): void {
  server.on('clientError', (error: NodeJS.ErrnoException, socket: Duplex) => {
    const busy = [...open].some((response) => response.socket === socket)
    if (busy || !socket.writable || !(error.code ?? '').startsWith('HPE_')) socket.destroy()
    else socket.end(render(problemOf(error)))
  })
}

function problemOf(error: NodeJS.ErrnoException): ApiError {
  if (error.code !== 'HPE_HEADER_OVERFLOW') return new ApiError(400, 'BadRequest', 'this is not an HTTP request')
  const message = `the URL and the headers are too large: limit is ${MAX_HEAD_BYTES}`
  return new ApiError(431, 'RequestHeaderFieldsTooLarge', message)
}

function render(error: ApiError): string {
  const body = JSON.stringify(error.toStatus())
  const head = [
    `HTTP/1.1 ${error.code} ${nodeHttp.STATUS_CODES[error.code]}`,
    'Content-Type: application/json',
    `Content-Length: ${Buffer.byteLength(body)}`,
    'Connection: close',
  ]
  return `${head.join('\r\n')}\r\n\r\n${body}`
}
