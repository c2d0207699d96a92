/** Gives a LoadBalancer Service the address that installers wait for. */

import type { Service } from '../../../api/builtin/core.ts'
import type { ManagerDeps } from '../engine/deps.ts'
import { NOTHING, type Plan } from '../engine/plan.ts'
import { createPlannedController, type ManagedController } from '../engine/planned-controller.ts'

export type AddressOf = (service: Service) => { readonly hostname: string } | { readonly ip: string }

export function createLoadBalancerController(deps: ManagerDeps, addressOf: AddressOf): ManagedController {
  return createPlannedController(deps, {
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
