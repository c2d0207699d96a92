/** The guest's zone as a view of the caches, so that a name resolves as soon as its Service is seen. */

import type { Service } from '../../../api/builtin/core.ts'
import { type EndpointSlice, serviceNameOf } from '../../../api/builtin/networking.ts'
import { reverseName } from '../../../core/sync/dns/addresses.ts'
import type { Zone } from '../../../core/sync/dns/records.ts'
import type { Informer } from '../../../kube/cache/informer.ts'
import { keyOf } from '../../../kube/object-key.ts'

export function zoneOf(domain: string, services: Informer<Service>, slices: Informer<EndpointSlice>): Zone {
  const reversed = (addresses: readonly string[] = []): string[] => addresses.flatMap((one) => reverseName(one) ?? [])
  services.addIndex('namespace', ({ metadata }) => [metadata.namespace ?? ''])
  services.addIndex('reverse', ({ spec }) => reversed([spec?.clusterIP ?? '']))
  slices.addIndex('service', (slice) => [keyOf(slice.metadata.namespace, serviceNameOf(slice))])
  // A slice changes with each of its pods, and is rarely asked for by address. So an index would cost more than it saves.
  const reverseNames = new WeakMap<EndpointSlice, ReadonlySet<string>>()
  function hasAddress(slice: EndpointSlice, name: string): boolean {
    const names = reverseNames.get(slice) ?? new Set(reversed(slice.endpoints?.flatMap(({ addresses }) => addresses)))
    reverseNames.set(slice, names)
    return names.has(name)
  }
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
          .filter((slice) => hasAddress(slice, name))
          .flatMap((slice) => services.get(slice.metadata.namespace, serviceNameOf(slice)) ?? []),
      ]),
    ],
  }
}
