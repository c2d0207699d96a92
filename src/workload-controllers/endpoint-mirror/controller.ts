/** The controller that mirrors Endpoints to EndpointSlices. */

import { ownerKeys } from '../../kube/controller/sources.ts'
import { objectKey } from '../../kube/object-key.ts'
import { BY_CONTROLLER } from '../engine/caches.ts'
import type { ManagerDeps } from '../engine/deps.ts'
import { createPlannedController, type ManagedController, onChange } from '../engine/planned-controller.ts'
import { planMirror } from './plan-mirror.ts'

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
    sources: [onChange(services, (service) => [objectKey(service)]), onChange(slices, ownerKeys('Endpoints'))],
    reads: [services],
  })
}
