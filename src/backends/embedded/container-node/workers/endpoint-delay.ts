/**
 * Relays kube-proxy's connection to the API server, and delays the responses during a drill. Without the delay,
 * kube-proxy on a single machine learns of a terminating pod so early that even a server which stops at once would
 * seldom lose a request.
 */

import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { NODE_CONTAINER } from '../../records/member-record.ts'

export const DELAY_PORT = 6444

/**
 * How long a new connection is exempt from the delay. A starting kube-proxy needs several round trips, and delaying
 * each would leave a restarted worker without Services for seconds.
 */
const UNDELAYED_START_MS = 3_000

export async function serveDelayed(address: string, delayMs: () => number): Promise<void> {
  const server = createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: 30_000 }, (proxy) => {
    const openedAt = performance.now()
    const api = proxy.pipe(connect({ host: address, port: NODE_CONTAINER.apiPort, noDelay: true }))
    let written: Promise<unknown> = Promise.resolve()
    api.on('data', (data) => {
      const due = pause(performance.now() - openedAt < UNDELAYED_START_MS ? 0 : delayMs())
      // Each chunk also waits for the previous one, so that the bytes stay in order when the drill ends and the delay drops to zero.
      written = Promise.all([written, due]).then(() => proxy.write(data))
    })
    for (const event of ['error', 'close']) {
      api.on(event, () => proxy.destroy())
      proxy.on(event, () => api.destroy())
    }
  })
  await once(server.listen(DELAY_PORT, address), 'listening')
}
