/** Gives a LoadBalancer Service the address that installers wait for. */

import type { Service } from '../../api/builtin/core.ts'
import type { ManagerDeps } from '../../workload-controllers/engine/deps.ts'
import { NOTHING, type Plan } from '../../workload-controllers/engine/plan.ts'
import {
  createPlannedController,
  type ManagedController,
} from '../../workload-controllers/engine/planned-controller.ts'

type AddressOf = (service: Service) => { readonly hostname: string } | { readonly ip: string }

/** A name under `.invalid` never resolves. */
const simulatedAddress: AddressOf = ({ metadata }) => ({
  hostname: `${metadata.name}.${metadata.namespace}.simulated.invalid`,
})

export function createLoadBalancerController(
  deps: ManagerDeps,
  addressOf: AddressOf = simulatedAddress,
): ManagedController {
  return createPlannedController<Service, Service>(deps, {
    name: 'loadbalancer',
    component: 'service-controller',
    subjects: deps.caches.services,
    observe: (service) => service,
    plan: (service) => planLoadBalancer(service, addressOf),
  })
}

/** A Service that already has a class or an address belongs to another controller. */
function planLoadBalancer(service: Service, addressOf: AddressOf): Plan {
  const { spec, status } = service
  if (spec?.type !== 'LoadBalancer' || spec.loadBalancerClass || status?.loadBalancer?.ingress?.length) return NOTHING
  const ingress = [addressOf(service)]
  return { ...NOTHING, status: { ...status, loadBalancer: { ingress } } }
}
