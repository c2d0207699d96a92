/** Unparseable requests never reach a route; this gives them the standard error body. */
import type { Server, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { nodeHttp } from '../../net/node-http.ts'
import { ApiError, type ApiErrorReason, errorBody } from '../errors.ts'

/** By the code of Node's parser; others are `bad_request`. */
const REASONS: Readonly<Record<string, ApiErrorReason>> = {
  HPE_HEADER_OVERFLOW: 'headers_too_large',
  ERR_HTTP_REQUEST_TIMEOUT: 'request_timeout',
}

export function answerClientErrors(server: Server): void {
  // Never write into a response that has already started.
  const busy = new WeakSet<Duplex>()
  server.on('request', ({ socket }, response) => {
    busy.add(socket)
    response.once('close', () => busy.delete(socket))
  })
  server.on('clientError', (error: NodeJS.ErrnoException, socket) => {
    if (!socket.writable || busy.has(socket) || error.code === 'ECONNRESET') {
      socket.destroy()
      return
    }
    socket.end(render(REASONS[error.code ?? ''] ?? 'bad_request'))
  })
}

/** For a URL that the listener accepts, because `/connect` needs it, but that is too long to give to the router. */
export function refuseLongUrl(response: ServerResponse): void {
  const error = new ApiError('headers_too_large', { field: 'url' })
  response.writeHead(error.status, { 'content-type': 'application/json; charset=utf-8', connection: 'close' })
  response.end(JSON.stringify(errorBody(error)))
}

function render(reason: ApiErrorReason): string {
  const field = reason === 'bad_request' ? 'request' : 'headers'
  const error = new ApiError(reason, { field })
  const body = JSON.stringify(errorBody(error))
  return [
    `HTTP/1.1 ${error.status} ${nodeHttp.STATUS_CODES[error.status]}`,
    'content-type: application/json; charset=utf-8',
    `content-length: ${Buffer.byteLength(body)}`,
    'connection: close',
    '',
    body,
  ].join('\r\n')
}
