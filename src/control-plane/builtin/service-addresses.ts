/** Allocates the cluster IP and node ports of a new Service. The search for a free one starts at an offset derived from its UID. */
import { hash } from 'node:crypto'

/** The addresses in use. Without a lookup of other Services all count as free, so two Services may occasionally collide. */
export interface ServiceAddresses {
  readonly isClusterIpTaken: (address: string) => boolean
  readonly isNodePortTaken: (port: number) => boolean
}

/** Returns the addresses used by all Services except the given one. */
export type AddressLookup = (service: { readonly namespace?: string; readonly name: string }) => ServiceAddresses

export const API_SERVER_ADDRESS = '10.96.0.1'

export const NOTHING_TAKEN: ServiceAddresses = { isClusterIpTaken: () => false, isNodePortTaken: () => false }

/** 10.96.0.0/12 without its first 256 addresses, which are reserved for Services that request a specific IP. */
const FIRST_ADDRESS = (10 << 24) + (96 << 16) + 256
const ADDRESSES = 2 ** 20 - 512
export const FIRST_NODE_PORT = 30_000
export const LAST_NODE_PORT = 32_767

/** Throws when all addresses are taken. */
export function pickClusterIp(seed: string, { isClusterIpTaken }: ServiceAddresses): string {
  return firstFree(seed, ADDRESSES, (offset) => dotted(FIRST_ADDRESS + offset), isClusterIpTaken)
}

/** Throws when all ports are taken. */
export function pickNodePort(seed: string, isTaken: (port: number) => boolean): number {
  return firstFree(seed, LAST_NODE_PORT - FIRST_NODE_PORT + 1, (offset) => FIRST_NODE_PORT + offset, isTaken)
}

function firstFree<T>(seed: string, size: number, at: (offset: number) => T, isTaken: (candidate: T) => boolean): T {
  const start = hash('sha256', seed, 'buffer').readUInt32BE() % size
  for (let step = 0; step < size; step++) {
    const candidate = at((start + step) % size)
    if (!isTaken(candidate)) return candidate
  }
  throw new Error(`all ${size} addresses or ports of Services are in use; delete Services that are no longer needed`)
}

function dotted(address: number): string {
  return [24, 16, 8, 0].map((shift) => (address >> shift) & 255).join('.')
}
