/** Where the events of a watch are written: a chunked response, or a WebSocket with one message for each event. */
import type { Writable } from 'node:stream'
import { acceptWebSocket, isWebSocketRequest } from '../server/websocket.ts'
import { type ApiRequest, JSON_TYPE } from './api-request.ts'

export type WatchOutput = Writable & { readonly socket?: Writable | null }

/** Undefined when the client is gone, or its handshake was refused. */
export async function openWatchOutput({ http, response }: ApiRequest): Promise<WatchOutput | undefined> {
  if (http.socket.destroyed) return undefined
  if (isWebSocketRequest(http)) return await acceptWebSocket(http)
  response.writeHead(200, { 'Content-Type': JSON_TYPE, 'Cache-Control': 'no-cache, private' })
  response.flushHeaders()
  return response
}
