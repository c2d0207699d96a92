import { BlockList, isIP } from 'node:net'

/** Reports whether `address` lies in `range`, which is a CIDR range or a single address. A malformed range matches no address. */
export function inRange(address: string, range: string): boolean {
  const [family, maxBits] = isIP(address) === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const)
  const [, network = range, bits = maxBits] = /^(.+)\/(\d+)$/.exec(range) ?? []
  if (isIP(network) === 0 || isIP(network) !== isIP(address) || Number(bits) > maxBits) return false
  const list = new BlockList()
  list.addSubnet(network, Number(bits), family)
  return list.check(address, family)
}
