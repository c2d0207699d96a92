/**
 * Returns a client that refuses all writes once this replica has lost the leadership. Without the check, a process that
 * resumes after being suspended could write before its timers notice that another replica leads.
 */
import type { KubeClient } from '../client/client.ts'
import { KubeError } from '../errors.ts'

export function leaderClient(client: KubeClient, hasLost: () => boolean): KubeClient {
  return guardedClient(client, (send) =>
    hasLost() ? Promise.reject(new KubeError('Unknown', 'not sent, because this replica no longer leads')) : send(),
  )
}

/** Returns a client that passes every write through the `write` wrapper, which may refuse to send it. Reads are not affected. */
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
