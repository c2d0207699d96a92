/** Decides whether a webhook call may connect to an IP address. */
import { BlockList, isIP } from 'node:net'

/**
 * The ranges in which a machine reaches itself, its link or a known cloud metadata service. An address in such a range
 * is allowed only by an `allow` entry that lies within that range.
 */
const SENSITIVE = ['127.0.0.0/8', '169.254.0.0/16', '100.100.100.200/32', '::1/128', 'fe80::/10', 'fd00:ec2::/32']
/**
 * The ranges that are never allowed. A connection to an unspecified address reaches loopback, and the NAT64 and 6to4
 * ranges can encode any IPv4 address. The others are multicast or reserved.
 */
const NEVER = ['0.0.0.0/8', '224.0.0.0/3', '::/128', 'ff00::/8', '64:ff9b::/96', '2002::/16']

export const ANYWHERE = ['0.0.0.0/0', '::/0']

export function isAllowed(address: string, allow: readonly string[]): boolean {
  if (NEVER.some((range) => includes(range, address))) return false
  const sensitive = SENSITIVE.find((range) => includes(range, address))
  return allow.some((range) => includes(range, address) && (sensitive === undefined || isWithin(range, sensitive)))
}

function parse(range: string): { base: string; bits: number } {
  const [base = '', bits] = range.split('/')
  return { base, bits: bits === undefined ? (isIP(base) === 4 ? 32 : 128) : Number(bits) }
}

const familyOf = (address: string) => (isIP(address) === 4 ? 'ipv4' : 'ipv6')

const MAPPED = new BlockList()
MAPPED.addSubnet('::ffff:0:0', 96, 'ipv6')

/** Reports whether `range` contains `address`. An IPv4-mapped IPv6 address counts as its IPv4 address. */
function includes(range: string, address: string): boolean {
  const { base, bits } = parse(range)
  if (isIP(address) === 0 || address.includes('%')) return false
  const isVersion4 = isIP(address) === 4 || MAPPED.check(address, 'ipv6')
  if (isIP(base) !== (isVersion4 ? 4 : 6)) return false
  const list = new BlockList()
  list.addSubnet(base, bits, familyOf(base))
  return list.check(address, familyOf(address))
}

function isWithin(range: string, outer: string): boolean {
  const { base, bits } = parse(range)
  return includes(outer, base) && bits >= parse(outer).bits
}
