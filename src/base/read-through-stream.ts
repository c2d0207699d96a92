/**
 * Works around a connection reset in Node's HTTPS server. Register it for the server's `secureConnection` event.
 *
 * Node pauses its HTTP parser when a request arrives before a large response has drained. The TLS socket keeps feeding
 * the parser directly, so the connection is reset with HPE_PAUSED. Once a `data` listener has been added, the parser
 * reads from the stream instead, which can be paused.
 */
export function readThroughStream(socket: NodeJS.EventEmitter): void {
  const ignore = (): void => undefined
  socket.on('data', ignore).off('data', ignore)
}
