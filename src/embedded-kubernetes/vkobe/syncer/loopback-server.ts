/** The servers that only the guest's API server calls. It runs in the same pod, so they listen on the loopback interface. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, type Server, type ServerOptions } from 'node:https'
import type { SyncerSettings } from '../../../core/sync/settings.ts'

export function createLoopbackServer({ tls }: SyncerSettings, options: ServerOptions = {}): Server {
  const [cert, key, ca] = [tls.certFile, tls.keyFile, tls.caFile].map((path) => readFileSync(path))
  // The API server keeps idle connections for 90 seconds, and does not repeat a POST on one that was just closed.
  return createServer({ cert, key, ca, keepAliveTimeout: 120_000, ...options })
}

/** Resolves when the server listens, and closes it when the signal aborts. */
export async function listenOnLoopback(server: Server, port: number, signal: AbortSignal): Promise<void> {
  signal.addEventListener('abort', () => server.closeAllConnections())
  await once(server.listen({ host: '127.0.0.1', port, signal }), 'listening')
}
