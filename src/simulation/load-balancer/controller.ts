/** Gives a LoadBalancer Service the address that installers wait for: a name under `.invalid`, which never resolves. */

import type { Service } from '../../api/builtin/core.ts'
import type { ManagerDeps } from '../../workload-controllers/engine/deps.ts'
import { NOTHING, type Plan } from '../../workload-controllers/engine/plan.ts'
import {
  createPlannedController,
  type ManagedController,
} from '../../workload-controllers/engine/planned-controller.ts'

export function createLoadBalancerController(deps: ManagerDeps): ManagedController {
  return createPlannedController<Service, Service>(deps, {
    name: 'loadbalancer',
    component: 'service-controller',
    subjects: deps.caches.services,
    observe: (service) => service,
    plan: planLoadBalancer,
  })
}

/** A Service that already has a class or an address belongs to another controller. */
function planLoadBalancer({ metadata, spec, status }: Service): Plan {
  if (spec?.type !== 'LoadBalancer' || spec.loadBalancerClass || status?.loadBalancer?.ingress?.length) return NOTHING
  const ingress = [{ hostname: `${metadata.name}.${metadata.namespace}.simulated.invalid` }]
  return { ...NOTHING, status: { ...status, loadBalancer: { ingress } } }
}
