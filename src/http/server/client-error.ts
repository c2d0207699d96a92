/** Sends the standard error body for requests that Node cannot parse, which never reach a route. */
import type { Server, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { nodeHttp } from '../../net/node-http.ts'
import { ApiError, type ApiErrorReason, errorBody } from '../errors.ts'

/** Maps the error codes of Node's HTTP server to API errors. Any other code becomes `bad_request`. */
const REASONS: Readonly<Record<string, ApiErrorReason>> = {
  HPE_HEADER_OVERFLOW: 'headers_too_large',
  ERR_HTTP_REQUEST_TIMEOUT: 'request_timeout',
}

export function answerClientErrors(server: Server): void {
  // The sockets with a response in progress. They are closed without an error body, which would corrupt that response.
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

/** Refuses a request whose URL is too long for Kobe's own routes. The listener accepts such URLs only because `/connect` needs them. */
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
