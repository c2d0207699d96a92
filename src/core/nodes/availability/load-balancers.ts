/**
 * Finds the pods that load balancers can reach. With `externalTrafficPolicy: Local`, a node forwards only to its own
 * pods, so a Service is down from outside while all its Ready pods are on nodes that are excluded from load balancers.
 */

import type { Service } from '../../../api/builtin/core.ts'
import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { Label } from '../../../api/v1alpha1/labels.ts'
import { memoize } from '../../../base/memoize.ts'
import { nodeOf } from '../../placement/future-nodes.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { isReadyPod, nodeNameOf, podsOfService } from './workloads.ts'

const withLocalTraffic = memoize((services: readonly Service[]): Service[] =>
  services.filter(({ spec }) => spec?.type === 'LoadBalancer' && spec.externalTrafficPolicy === 'Local'),
)

export const localServices = ({ observed: { scheduling } }: RunFacts): readonly Service[] =>
  scheduling?.services ? withLocalTraffic(scheduling.services) : []

export const isInLoadBalancers = ({ observed: { scheduling } }: RunFacts, pod: TrimmedPod): boolean =>
  (scheduling && nodeOf(scheduling, nodeNameOf(pod)))?.metadata.labels?.[Label.excludeFromLoadBalancers] === undefined

/**
 * Returns true if a load balancer needs this node: it has a Ready pod of a Service with local traffic, and all the
 * Service's other Ready pods are on nodes that are excluded, in progress or in `alsoLeaving`.
 */
export function isNeededByLoadBalancer(facts: RunFacts, node: string, alsoLeaving: readonly string[] = []): boolean {
  const stays = (name: string): boolean => name !== node && !facts.entries.has(name) && !alsoLeaving.includes(name)
  return localServices(facts).some((service) => {
    const ready = podsOfService(facts, service).filter((pod) => isReadyPod(facts, pod))
    return (
      ready.some((pod) => nodeNameOf(pod) === node) &&
      !ready.some((pod) => stays(nodeNameOf(pod)) && isInLoadBalancers(facts, pod))
    )
  })
}
