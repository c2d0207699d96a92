/** The Endpoints controller. */

import { objectKey } from '../../kube/object-key.ts'
import { podsOf, servicesOf } from '../endpoint-slice/selection.ts'
import type { ManagerDeps } from '../engine/deps.ts'
import { createPlannedController, type ManagedController, onChange } from '../engine/planned-controller.ts'
import { planEndpoints } from './plan-endpoints.ts'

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
