/**
 * Creates the syncer's HTTPS servers that only the guest's API server calls. That API server runs in the syncer's pod,
 * so the servers listen on loopback.
 */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, type Server, type ServerOptions } from 'node:https'
import type { SyncerSettings } from '../../../core/sync/settings.ts'

export function createLoopbackServer({ tls }: SyncerSettings, options: ServerOptions = {}): Server {
  const [cert, key, ca] = [tls.certFile, tls.keyFile, tls.caFile].map((path) => readFileSync(path))
  // The keep-alive timeout exceeds the 90 s for which the API server keeps an idle connection, because the API server
  // does not retry a POST that it sent on a connection which was just closed.
  return createServer({ cert, key, ca, keepAliveTimeout: 120_000, ...options })
}

/** Resolves when the server listens, and closes it when the signal aborts. */
export async function listenOnLoopback(server: Server, port: number, signal: AbortSignal): Promise<void> {
  signal.addEventListener('abort', () => server.closeAllConnections())
  await once(server.listen({ host: '127.0.0.1', port, signal }), 'listening')
}
