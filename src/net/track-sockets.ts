import type { Server, Socket } from 'node:net'

/**
 * Returns a function that destroys every connection of the server. `closeAllConnections` misses those that are upgraded or still in
 * their TLS handshake, and `close` then waits for them.
 */
export function trackSockets(server: Server): () => void {
  const sockets = new Set<Socket>()
  server.on('connection', (socket: Socket) => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
  })
  return () => {
    for (const socket of sockets) socket.destroy()
  }
}
