/** Allocates the cluster IP and node ports of a new Service. The search for a free one starts at an offset derived from its UID. */

import { hash } from 'node:crypto'
import { isIPv4 } from 'node:net'

/** The cluster IPs and node ports that Services use. With `NOTHING_TAKEN`, all count as free, so two Services may get the same one. */
export interface ServiceAddresses {
  /** The range of cluster IPs. If unset, IPs are allocated from `DEFAULT_RANGE`, and a Service may also request an IP outside it. */
  readonly range?: ServiceRange | undefined
  readonly isClusterIpTaken: (address: string) => boolean
  readonly isNodePortTaken: (port: number) => boolean
}

/** Returns the addresses used by all Services except the given one. */
export type AddressLookup = (service: { readonly namespace?: string; readonly name: string }) => ServiceAddresses

export interface ServiceRange {
  readonly cidr: string
  readonly first: number
  readonly size: number
}

export const DEFAULT_RANGE: ServiceRange = { cidr: '10.96.0.0/12', first: numberOf('10.96.0.0'), size: 2 ** 20 }

/**
 * Parses the CIDR from which cluster IPs are allocated.
 * @throws RangeError if it is not an IPv4 range with a prefix from /12 to /29.
 */
export function parseServiceRange(cidr: string): ServiceRange {
  const [, address = '', prefix] = /^(.*)\/(1[2-9]|2\d)$/.exec(cidr) ?? []
  if (!isIPv4(address))
    throw new RangeError(`the Service range ${cidr} is not supported; use one IPv4 range from /12 to /29`)
  const size = 2 ** (32 - Number(prefix))
  return { cidr, first: Math.floor(numberOf(address) / size) * size, size }
}

export const apiServerAddress = ({ first } = DEFAULT_RANGE): string => dotted(first + 1)

export const isInRange = (address: string, { first, size }: ServiceRange): boolean =>
  numberOf(address) > first && numberOf(address) < first + size - 1

export const NOTHING_TAKEN: ServiceAddresses = { isClusterIpTaken: () => false, isNodePortTaken: () => false }

export const FIRST_NODE_PORT = 30_000
export const LAST_NODE_PORT = 32_767

/** Returns a free cluster IP, searching from an offset derived from `seed`. Throws if all addresses are taken. */
export function pickClusterIp(seed: string, { isClusterIpTaken, range = DEFAULT_RANGE }: ServiceAddresses): string {
  const reserved = Math.min(256, Math.floor(range.size / 16))
  return firstFree(
    seed,
    { size: range.size - 3, reserved },
    (offset) => dotted(range.first + 2 + offset),
    isClusterIpTaken,
  )
}

/** Returns a free node port, searching from an offset derived from `seed`. Throws if all ports are taken. */
export function pickNodePort(seed: string, isTaken: (port: number) => boolean): number {
  return firstFree(
    seed,
    { size: LAST_NODE_PORT - FIRST_NODE_PORT + 1, reserved: 86 },
    (offset) => FIRST_NODE_PORT + offset,
    isTaken,
  )
}

/**
 * Returns the first free address or port, starting at an offset derived from `seed`. The lowest `reserved` offsets are
 * tried last, so that they stay free for Services that request a specific value.
 */
function firstFree<T>(
  seed: string,
  { size, reserved }: { size: number; reserved: number },
  at: (offset: number) => T,
  isTaken: (candidate: T) => boolean,
): T {
  const start = hash('sha256', seed, 'buffer').readUInt32BE()
  const upper = size - reserved
  for (let step = 0; step < size; step++) {
    const candidate = at(step < upper ? reserved + ((start + step) % upper) : step - upper)
    if (!isTaken(candidate)) return candidate
  }
  throw new Error(`all ${size} addresses or ports of Services are in use; delete Services that are no longer needed`)
}

function dotted(address: number): string {
  return [24, 16, 8, 0].map((shift) => (address >> shift) & 255).join('.')
}

function numberOf(address: string): number {
  return address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0)
}
