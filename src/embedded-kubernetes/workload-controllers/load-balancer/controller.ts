/** Gives LoadBalancer Services an address in their status, because installers such as Helm wait for one. */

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

/**
 * Assigns an address to a LoadBalancer Service. A Service with a `loadBalancerClass` or an existing address is left
 * alone, because another controller may manage it.
 */
function planLoadBalancer(service: Service, addressOf: AddressOf): Plan {
  const { spec, status } = service
  if (spec?.type !== 'LoadBalancer' || spec.loadBalancerClass || status?.loadBalancer?.ingress?.length) return NOTHING
  const ingress = [addressOf(service)]
  return { ...NOTHING, status: { ...status, loadBalancer: { ingress } } }
}
