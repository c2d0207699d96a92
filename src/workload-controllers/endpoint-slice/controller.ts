/** The EndpointSlice controller. */

import { ownerKeys } from '../../kube/controller/sources.ts'
import { BY_CONTROLLER } from '../engine/caches.ts'
import type { ManagerDeps } from '../engine/deps.ts'
import { createPlannedController, type ManagedController, onChange } from '../engine/planned-controller.ts'
import { planEndpointSlices } from './plan-endpoint-slices.ts'
import { podsOf, servicesOf } from './selection.ts'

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
    sources: [onChange(pods, (pod) => servicesOf(deps.caches, pod)), onChange(slices, ownerKeys('Service'))],
    reads: [pods, nodes],
  })
}
