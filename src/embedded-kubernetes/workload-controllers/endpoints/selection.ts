/** Matches Services with the pods that they select. */

import type { Service } from '../../../api/builtin/core.ts'
import type { Pod } from '../../../api/builtin/pod.ts'
import { labelsMatch } from '../../../base/label-selector.ts'
import { objectKey } from '../../../kube/object-key.ts'
import { BY_NAMESPACE, type Caches } from '../engine/caches.ts'

/** Returns the keys of the Services that select the pod. */
export function servicesOf({ services }: Caches, pod: Readonly<Pod>): string[] {
  const near = services.byIndex(BY_NAMESPACE, pod.metadata.namespace ?? '')
  return near.filter((service) => selects(service, pod)).map((service) => objectKey(service))
}

export function podsOf({ pods }: Caches, service: Service): Pod[] {
  return pods.byIndex(BY_NAMESPACE, service.metadata.namespace ?? '').filter((pod) => selects(service, pod))
}

function selects({ spec }: Service, { metadata }: Readonly<Pod>): boolean {
  return spec?.selector !== undefined && labelsMatch(spec.selector, metadata.labels)
}
