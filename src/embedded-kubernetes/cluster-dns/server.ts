/** Serves DNS over UDP and TCP on one port. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, isIPv6, type Socket } from 'node:net'
import { pipeline } from 'node:stream/promises'
import type { Log } from '../../kube/log.ts'
import { framed, messagesOf } from './framing.ts'
import type { Responder } from './responder.ts'

const IDLE_MS = 10_000
const MAX_CONNECTIONS = 256

/** Resolves when both sockets listen, and closes them when the signal aborts. */
export async function serveDns(
  respond: Responder,
  { address, port }: { readonly address: string; readonly port: number },
  log: Log,
  signal: AbortSignal,
): Promise<void> {
  const failed = (error: unknown): void => log.warn({ err: error }, 'cannot answer a DNS query')
  const udp = createSocket({ type: isIPv6(address) ? 'udp6' : 'udp4', signal })
  udp.on('message', (message, sender) => {
    respond(message, 'udp')
      .then((response) => response && !signal.aborted && udp.send(response, sender.port, sender.address))
      .catch(failed)
  })
  const open = new Set<Socket>()
  const tcp = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    open.add(socket)
    socket.setTimeout(IDLE_MS, () => socket.destroy())
    socket.once('close', () => open.delete(socket))
    pipeline(responsesTo(socket, respond), socket).catch((error: unknown) => {
      log.debug({ err: error }, 'a DNS connection ended early')
    })
  })
  tcp.maxConnections = MAX_CONNECTIONS
  signal.addEventListener('abort', () => {
    for (const socket of open) socket.destroy()
  })
  await Promise.all([
    once(udp.bind(port, address), 'listening'),
    once(tcp.listen({ host: address, port, signal }), 'listening'),
  ])
  udp.on('error', failed)
  tcp.on('error', failed)
}

async function* responsesTo(socket: Socket, respond: Responder): AsyncGenerator<Buffer> {
  for await (const message of messagesOf(socket)) {
    const response = await respond(message, 'tcp')
    if (response !== undefined) yield framed(response)
  }
}
