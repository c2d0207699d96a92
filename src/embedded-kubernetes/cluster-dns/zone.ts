/** Presents the informer caches as a cluster's DNS zone, so that a name resolves as soon as its Service is in the cache. */

import type { Service } from '../../api/builtin/core.ts'
import { type EndpointSlice, serviceNameOf } from '../../api/builtin/networking.ts'
import { memoize } from '../../base/memoize.ts'
import { reverseName } from '../../core/dns/addresses.ts'
import type { Zone } from '../../core/dns/records.ts'
import type { Informer } from '../../kube/cache/informer.ts'
import { keyOf } from '../../kube/object-key.ts'

export function zoneOf(domain: string, services: Informer<Service>, slices: Informer<EndpointSlice>): Zone {
  const reversed = (addresses: readonly string[] = []): string[] => addresses.flatMap((one) => reverseName(one) ?? [])
  services.addIndex('namespace', ({ metadata }) => [metadata.namespace ?? ''])
  services.addIndex('reverse', ({ spec }) => reversed([spec?.clusterIP ?? '']))
  slices.addIndex('service', (slice) => [keyOf(slice.metadata.namespace, serviceNameOf(slice))])
  // The reverse names of an EndpointSlice are computed on demand instead of being indexed. A slice changes with each of
  // its pods, and reverse lookups are rare, so an index would cost more than it saves.
  const reverseNames = memoize(
    ({ endpoints }: EndpointSlice) => new Set(reversed(endpoints?.flatMap(({ addresses }) => addresses))),
  )
  return {
    domain,
    service: (namespace, name) => services.get(namespace, name),
    hasServices: (namespace) => services.byIndex('namespace', namespace).length > 0,
    slicesOf: (namespace, name) => slices.byIndex('service', keyOf(namespace, name)),
    servicesAt: (name) => [
      ...new Set([
        ...services.byIndex('reverse', name),
        ...slices
          .list()
          .filter((slice) => reverseNames(slice).has(name))
          .flatMap((slice) => services.get(slice.metadata.namespace, serviceNameOf(slice)) ?? []),
      ]),
    ],
  }
}
