/**
 * For the `secureConnection` event of an HTTPS server. Node pauses its HTTP parser when a request arrives before a large
 * response has drained, but TLS goes on feeding the parser directly, and the connection is reset with HPE_PAUSED. Once a
 * `data` listener has been added, the parser reads from the stream instead, which can be paused.
 */
export function readThroughStream(socket: NodeJS.EventEmitter): void {
  const ignore = (): void => undefined
  socket.on('data', ignore).off('data', ignore)
}
