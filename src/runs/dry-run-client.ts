/** Spares a dry run most of its connections, whose TLS handshakes cost more than the plan of a small cluster. */

import { once } from 'node:events'
import { createKeyedQueue } from '../base/keyed-queue.ts'
import type { KubeClient, WatchEvent, WatchOptions } from '../kube/client/client.ts'
import { guardedClient } from '../kube/election/leader-client.ts'

/** The check of the user's rights has already opened this many connections. */
const LANES = 8

/**
 * Returns a client that sends few lists at a time. A dry run plans once from what it has listed, so its watches open without a
 * request, and stay silent until they are aborted.
 */
export function dryRunClient(client: KubeClient): KubeClient {
  const queue = createKeyedQueue()
  let sent = 0
  const inTurn = <T>(send: () => Promise<T>): Promise<T> => queue.run(String(sent++ % LANES), send)
  return {
    ...guardedClient(client, (send) => send()),
    list: (...args) => inTurn(() => client.list(...args)),
    async *watch<T>(_type: unknown, { opened, signal }: WatchOptions): AsyncGenerator<WatchEvent<T>> {
      opened?.()
      if (signal?.aborted === false) await once(signal, 'abort')
      yield* []
    },
  }
}
