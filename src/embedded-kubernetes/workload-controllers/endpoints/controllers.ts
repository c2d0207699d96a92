/** The controllers that publish the pods of a Service, and the one that mirrors Endpoints to EndpointSlices. */

import type { Service } from '../../../api/builtin/core.ts'
import type { Pod } from '../../../api/builtin/pod.ts'
import { labelsMatch } from '../../../base/label-selector.ts'
import { objectKey } from '../../../kube/object-key.ts'
import { BY_CONTROLLER, BY_NAMESPACE, type Caches } from '../engine/caches.ts'
import type { ManagerDeps } from '../engine/deps.ts'
import { createPlannedController, type ManagedController, onChange } from '../engine/planned-controller.ts'
import { planEndpointSlices } from './plan-endpoint-slices.ts'
import { planEndpoints } from './plan-endpoints.ts'
import { planMirror } from './plan-mirror.ts'

export function createEndpointsController(deps: ManagerDeps): ManagedController {
  const { services, endpoints, pods } = deps.caches
  return createPlannedController(deps, {
    name: 'endpoints',
    component: 'endpoint-controller',
    subjects: services,
    observe: (service) => ({
      service,
      pods: podsOf(deps.caches, service),
      endpoints: endpoints.get(service.metadata.namespace, service.metadata.name),
    }),
    plan: planEndpoints,
    createsOrDeletes: { Endpoints: endpoints },
    sources: [onChange(pods, (pod) => servicesOf(deps.caches, pod)), onChange(endpoints, (one) => [objectKey(one)])],
    reads: [pods],
  })
}

export function createEndpointSliceController(deps: ManagerDeps): ManagedController {
  const { services, slices, pods, nodes } = deps.caches

  return createPlannedController(deps, {
    name: 'endpointslice',
    component: 'endpoint-slice-controller',
    subjects: services,
    observe: (service) => ({
      service,
      pods: podsOf(deps.caches, service),
      slices: slices.byIndex(BY_CONTROLLER, service.metadata.uid),
      zoneOf: (node) => nodes.get(undefined, node)?.metadata.labels?.['topology.kubernetes.io/zone'],
    }),
    plan: planEndpointSlices,
    createsOrDeletes: { EndpointSlice: slices },
    sources: [onChange(pods, (pod) => servicesOf(deps.caches, pod))],
    reads: [pods, nodes],
  })
}

export function createEndpointMirrorController(deps: ManagerDeps): ManagedController {
  const { services, endpoints: subjects, slices } = deps.caches
  return createPlannedController(deps, {
    name: 'endpointmirror',
    component: 'endpoint-slice-mirroring-controller',
    subjects,
    observe: (endpoints) => ({
      endpoints,
      service: services.get(endpoints.metadata.namespace, endpoints.metadata.name),
      slices: slices.byIndex(BY_CONTROLLER, endpoints.metadata.uid),
    }),
    plan: planMirror,
    createsOrDeletes: { EndpointSlice: slices },
    sources: [onChange(services, (service) => [objectKey(service)])],
    reads: [services],
  })
}

/** Returns the keys of the Services that select the pod. */
function servicesOf({ services }: Caches, pod: Readonly<Pod>): string[] {
  const near = services.byIndex(BY_NAMESPACE, pod.metadata.namespace ?? '')
  return near.filter((service) => selects(service, pod)).map((service) => objectKey(service))
}

function podsOf({ pods }: Caches, service: Service): Pod[] {
  return pods.byIndex(BY_NAMESPACE, service.metadata.namespace ?? '').filter((pod) => selects(service, pod))
}

function selects({ spec }: Service, { metadata }: Readonly<Pod>): boolean {
  return spec?.selector !== undefined && labelsMatch(spec.selector, metadata.labels)
}
