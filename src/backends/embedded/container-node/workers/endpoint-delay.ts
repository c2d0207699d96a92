/**
 * On one machine, kube-proxy learns of a leaving pod so early that a server which stops at once seldom loses a request. So kube-proxy
 * reaches the API server through this relay, which holds the responses back during a drill.
 */

import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { NODE_CONTAINER } from '../../records/member-record.ts'

export const DELAY_PORT = 6444

/** A new kube-proxy needs several round trips. Delaying each would leave a restarted worker without Services for as many seconds. */
const UNDELAYED_START_MS = 3_000

export async function serveDelayed(address: string, delayMs: () => number): Promise<void> {
  const server = createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: 30_000 }, (proxy) => {
    const openedAt = performance.now()
    const api = proxy.pipe(connect({ host: address, port: NODE_CONTAINER.apiPort, noDelay: true }))
    let written: Promise<unknown> = Promise.resolve()
    api.on('data', (data) => {
      const due = pause(performance.now() - openedAt < UNDELAYED_START_MS ? 0 : delayMs())
      // The bytes must keep their order when the delay ends.
      written = Promise.all([written, due]).then(() => proxy.write(data))
    })
    for (const event of ['error', 'close']) {
      api.on(event, () => proxy.destroy())
      proxy.on(event, () => api.destroy())
    }
  })
  await once(server.listen(DELAY_PORT, address), 'listening')
}
