/** Chooses the IP addresses of Services and load balancers. */

import type { Service } from '../../../api/builtin/core.ts'

export interface ServiceRange {
  readonly cidr: string
  readonly apiServer: string
  readonly dns: string
}

/**
 * Returns a Service range in the first /12 block, from 10.96.0.0 upwards, that contains none of `addresses`. This
 * matters if the container engine runs in a pod, where its resolver is the DNS Service of the outer cluster. With the
 * same Service range as that cluster, the node would forward DNS queries to itself.
 */
export function serviceRangeWithout(addresses: readonly string[], prefixLength: 12 | 16): ServiceRange {
  const used = addresses
    .flatMap((address) => /^10\.(\d+)\./.exec(address)?.[1] ?? [])
    .map((second) => Number(second) & 0xf0)
  let second = 96
  while (used.includes(second)) second += 16
  return { cidr: `10.${second}.0.0/${prefixLength}`, apiServer: `10.${second}.0.1`, dns: `10.${second}.0.10` }
}

/**
 * Returns the external address of a LoadBalancer Service: its cluster IP, mapped into 100.96.0.0/12 so that no two load
 * balancers get the same address. kube-proxy serves that address on every node.
 */
export const loadBalancerAddress = ({ spec }: Service): { ip: string } => ({
  ip: (spec?.clusterIP ?? '').replace(/^\d+\.(\d+)/, (_all, second) => `100.${96 + (Number(second) % 16)}`),
})
