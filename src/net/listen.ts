/** Binds a server to its port, and chooses ports that the server can get again after a restart. */

import { once } from 'node:events'
import type { Server } from 'node:net'
import { codeOf } from '../base/error-code.ts'

export interface ListenAddress {
  readonly host: string
  /** Port 0 selects a free port. */
  readonly port: number
  /** Whether the selected port is stored, and must still be free at the next start. */
  readonly keepsPort?: boolean | undefined
}

/**
 * The system gives a port of its ephemeral range to any program as soon as the server stops. These ports lie below that
 * range on Linux, macOS and Windows, and below the NodePorts.
 */
const KEPT_PORTS = { first: 20_000, count: 10_000 }
/** The search starts one port further at this interval, so that another Kobe does not select the port of one that is restarting. */
const ADVANCE_MS = 100

/** @throws the error of `listen`, such as `EADDRINUSE` or `EACCES`. */
export async function listen(server: Server, { host, port, keepsPort }: ListenAddress): Promise<void> {
  if (port === 0 && keepsPort) await listenOnKeptPort(server, host)
  else await once(server.listen({ host, port }), 'listening')
}

async function listenOnKeptPort(server: Server, host: string): Promise<void> {
  const { first, count } = KEPT_PORTS
  const start = Math.floor(Date.now() / ADVANCE_MS)
  for (let tries = 1; !server.listening; tries += 1) {
    await listen(server, { host, port: first + ((start + tries) % count) }).catch((error: unknown) => {
      if (codeOf(error) !== 'EADDRINUSE' || tries === count) throw error
    })
  }
}
