/** A client for the work of one term. A process that wakes from a pause would otherwise write before its timers tell it that it has lost. */
import type { KubeClient } from '../client/client.ts'
import { KubeError } from '../errors.ts'

export function leaderClient(client: KubeClient, hasLost: () => boolean): KubeClient {
  return guardedClient(client, (send) =>
    hasLost() ? Promise.reject(new KubeError('Unknown', 'not sent, because this replica no longer leads')) : send(),
  )
}

/** A client whose writes all go through `write`. */
export function guardedClient(client: KubeClient, write: <T>(send: () => Promise<T>) => Promise<T>): KubeClient {
  return {
    get: (...args) => client.get(...args),
    list: (...args) => client.list(...args),
    watch: (...args) => client.watch(...args),
    create: (...args) => write(() => client.create(...args)),
    replace: (...args) => write(() => client.replace(...args)),
    patch: (...args) => write(() => client.patch(...args)),
    delete: (...args) => write(() => client.delete(...args)),
    raw: (...args) => (args[0] === 'GET' ? client.raw(...args) : write(() => client.raw(...args))),
  }
}
