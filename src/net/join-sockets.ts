/** Connects the client's and the server's socket of an upgraded connection after its handshake. */
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'

const LINGER_MS = 30_000

/** Pipes both ways until both sides close, flushing pending data before forwarding an end. */
export function joinSockets(client: Duplex, server: Socket, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const cut = (): void => {
      client.destroy()
      server.destroy()
    }
    const closed = (): void => {
      if (!client.closed || !server.closed) return
      signal.removeEventListener('abort', cut)
      resolve()
    }
    server.setTimeout(0)
    server.setNoDelay(true)
    relay(server, client)
    relay(client, server)
    server.once('close', () => {
      if (!client.destroyed) linger(client)
      closed()
    })
    client.once('close', () => {
      if (!server.destroyed) server.unpipe().resume().setTimeout(LINGER_MS, cut).destroySoon()
      closed()
    })
    signal.addEventListener('abort', cut, { once: true })
    if (signal.aborted) cut()
  })
}

function relay(from: Duplex, to: Duplex): void {
  readOnAfterFailedWrites(from)
  from.pipe(to)
  // The error is not reported. Pass on what was already received and close this socket, which also closes the other side.
  from.on('error', () => {
    // Without a size, `read` would return only the first of the buffered chunks.
    const unread: Buffer | null = from.unpipe(to).read(from.readableLength)
    if (unread !== null && to.writable) to.write(unread)
    from.destroy()
  })
}

/**
 * Makes the socket ignore write errors. A write, such as a ping, fails if the peer has sent its last byte and closed.
 * Node.js would then destroy the socket and lose the data that the kernel has received but a slow reader has not read
 * yet. The end of the connection is still noticed by reading.
 */
function readOnAfterFailedWrites(socket: Duplex): void {
  const { _write: write, _writev: writev } = socket
  socket._write = (chunk, encoding, done) => write.call(socket, chunk, encoding, () => done())
  if (writev) socket._writev = (chunks, done) => writev.call(socket, chunks, () => done())
}

/**
 * Ends the connection, but reads on until the client closes too. A closed socket would answer the client's next ping with a
 * reset, which discards the output that a slow client has not received yet.
 */
function linger(client: Duplex): void {
  client.unpipe().resume()
  client.end(() => {
    const timer = setTimeout(() => client.destroy(), LINGER_MS).unref()
    client.on('data', () => timer.refresh())
    client.once('close', () => clearTimeout(timer))
  })
}
