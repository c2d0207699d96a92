/** The addresses of Services. */

import type { Service } from '../../../api/builtin/core.ts'

export interface ServiceRange {
  readonly cidr: string
  readonly apiServer: string
  readonly dns: string
}

/**
 * Returns a range in the first /12 from 10.96.0.0 on that has none of the addresses. An engine in a pod has its own cluster's DNS Service as its
 * resolver, and a node with the same range would forward queries to itself.
 */
export function serviceRangeWithout(addresses: readonly string[], prefixLength: 12 | 16): ServiceRange {
  const used = addresses
    .flatMap((address) => /^10\.(\d+)\./.exec(address)?.[1] ?? [])
    .map((second) => Number(second) & 0xf0)
  let second = 96
  while (used.includes(second)) second += 16
  return { cidr: `10.${second}.0.0/${prefixLength}`, apiServer: `10.${second}.0.1`, dns: `10.${second}.0.10` }
}

/** Maps the cluster IP into 100.96.0.0/12, so that no two load balancers get the same address. kube-proxy serves it on every node. */
export const loadBalancerAddress = ({ spec }: Service): { ip: string } => ({
  ip: (spec?.clusterIP ?? '').replace(/^\d+\.(\d+)/, (_all, second) => `100.${96 + (Number(second) % 16)}`),
})
