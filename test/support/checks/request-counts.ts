/** Counts what the operator reads from a cluster and from its provider. */

import type { KubeClient } from '../../../src/kube/client/client.ts'
import type { Provider } from '../../../src/providers/provider.ts'

/** Counts by key: `list <plural>`, `evictions` and `provider reads`. */
export type RequestCounts = Map<string, number>

const count = (counts: RequestCounts, what: string) => counts.set(what, (counts.get(what) ?? 0) + 1)

/** A list counts once, however many pages it has. One that selects a name is not counted, because a server reads one object for it. */
export const countRequests = (client: KubeClient, counts: RequestCounts): KubeClient => ({
  ...client,
  list(type, options) {
    if (options?.continue === undefined && !options?.fieldSelector?.startsWith('metadata.name='))
      count(counts, `list ${type.plural}`)
    return client.list(type, options)
  },
  raw(method, path, body) {
    if (path.endsWith('/eviction')) count(counts, 'evictions')
    return client.raw(method, path, body)
  },
})

export function countProviderReads(provider: Provider, counts: RequestCounts): Provider {
  const counted =
    <A extends unknown[], R>(read: (...args: A) => R) =>
    (...args: A): R => {
      count(counts, 'provider reads')
      return read(...args)
    }
  const { listMachines, etcdHealth, serves, validateSettings } = provider
  return {
    ...provider,
    listMachines: counted(listMachines),
    etcdHealth: counted(etcdHealth),
    serves: counted(serves),
    validateSettings: counted(validateSettings),
  }
}
