/** The addresses of Services. */

export interface ServiceRange {
  readonly cidr: string
  readonly apiServer: string
  readonly dns: string
}

/**
 * Returns the first /12 from 10.96.0.0 on that has none of the addresses. An engine in a pod has its own cluster's DNS Service as its
 * resolver, and a node with the same range would forward queries to itself.
 */
export function serviceRangeWithout(addresses: readonly string[]): ServiceRange {
  const used = addresses
    .flatMap((address) => /^10\.(\d+)\./.exec(address)?.[1] ?? [])
    .map((second) => Number(second) & 0xf0)
  let second = 96
  while (used.includes(second)) second += 16
  return { cidr: `10.${second}.0.0/12`, apiServer: `10.${second}.0.1`, dns: `10.${second}.0.10` }
}
