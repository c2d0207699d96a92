/** Syntax checks for names, paths, ports and addresses, with the error messages of kube-apiserver. */

import { type Address, maskAddress, parseAddress } from '../../cel/functions/address-text.ts'
import { checkName } from '../../registry/names.ts'
import type { Field, Syntax } from './field.ts'

export { labelKeyProblems as qualifiedName, labelValueProblems as labelValue } from '../../selectors/label-syntax.ts'

export const subdomain: Syntax = (text) => checkName('subdomain', text)
export const dnsLabel: Syntax = (text) => checkName('label', text)
export const pathSegment: Syntax = (text) => checkName('path', text)

/** Returns a syntax check that reports the `problem` of each pattern that a string does not match. */
export function matching(...rules: readonly (readonly [pattern: RegExp, problem: string])[]): Syntax {
  return (text) => rules.filter(([pattern]) => !pattern.test(text)).map(([, problem]) => problem)
}

export const portName = matching(
  [/^.{0,15}$/s, 'must be no more than 15 characters'],
  [/^[-a-z0-9]+$/, 'must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)'],
  [/[a-z]/, 'must contain at least one letter (a-z)'],
  [/^(?!.*--)/s, 'must not contain consecutive hyphens'],
  [/^(?!-|.*-$)/s, 'must not begin or end with a hyphen'],
)

export const PROTOCOLS = ['SCTP', 'TCP', 'UDP']

/** Validates a port number, or a port name if the value is a string. */
export function validatePort(port: Field): void {
  if (typeof port.value === 'string') port.is(portName)
  else port.between(1, 65_535)
}

export const absolutePath = matching([/^\//, 'must be an absolute path'])
export const noBacksteps: Syntax = (text) => (text.split('/').includes('..') ? ["must not contain '..'"] : [])
export const relativePath: Syntax = (text) => [
  ...(text.startsWith('/') ? ['must be a relative path'] : []),
  ...noBacksteps(text),
]

export const ipAddress: Syntax = (text) => {
  if (parseAddress(text) !== undefined) return []
  const hasZeros = parseAddress(text.replace(/(?<=^|\.)0+(?=\d)/g, '')) !== undefined
  return [hasZeros ? 'must not have leading 0s' : 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)']
}

/** Checks for an IP address that other machines can reach: not unspecified, loopback or link-local. */
export const routableAddress: Syntax = (text) => {
  if (text === '0.0.0.0' || text === '::') return [`may not be unspecified (${text})`]
  if (/^(127\.|::1$)/.test(text)) return ['may not be in the loopback range (127.0.0.0/8, ::1/128)']
  if (/^(169\.254\.|fe[89ab].:)/i.test(text)) return ['may not be in the link-local range (169.254.0.0/16, fe80::/10)']
  return ipAddress(text)
}

function parseCidr(text: string): (Address & { readonly prefix: number }) | undefined {
  const [, host = '', prefix] = /^([^/]+)\/(\d+)$/.exec(text) ?? []
  const address = parseAddress(host)
  return address !== undefined && Number(prefix) <= address.bits ? { ...address, prefix: Number(prefix) } : undefined
}

export const cidr: Syntax = (text) =>
  parseCidr(text) === undefined ? ['must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)'] : []

/** Checks that a CIDR has no host bits set. A string that is not a CIDR passes, because the `cidr` check reports it. */
export const networkAddress: Syntax = (text) => {
  const range = parseCidr(text)
  const hasHostBits = range !== undefined && maskAddress(range, range.prefix).value !== range.value
  return hasHostBits ? ['must not have bits set beyond the prefix length'] : []
}

export function strictSubnetOf(network: string): Syntax {
  const outer = parseCidr(network)
  return (text) => {
    const inner = parseCidr(text)
    if (outer === undefined || inner === undefined) return cidr(text)
    const isInside =
      inner.bits === outer.bits && maskAddress(inner, outer.prefix).value === maskAddress(outer, outer.prefix).value
    return isInside && inner.prefix > outer.prefix ? [] : ['must be a strict subset of `cidr`']
  }
}

/** Checks for a path with a domain prefix, such as `example.com/name`. */
export const prefixedPath: Syntax = (text) =>
  /^[^/]+\/./.test(text)
    ? subdomain(text.slice(0, text.indexOf('/')))
    : ['must be a domain-prefixed path (such as "acme.io/foo")']

export const isIpv6 = (text: string): boolean => text.includes(':')

export function validateOnePerFamily(list: Field, texts: readonly string[], what = 'IP for each IP family'): void {
  if (new Set(texts.map(isIpv6)).size < texts.length) list.invalid(`may specify no more than one ${what}`)
}

export const notMulticast: Syntax = (text) =>
  /^(224\.0\.0\.|ff.2:)/i.test(text) ? ['may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)'] : []

/** The pattern of a key in a ConfigMap or Secret. */
const DATA_KEY = /^[-._a-zA-Z0-9]+$/
const DATA_KEY_RULE =
  "a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name',  or 'KEY_NAME',  or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')"

export const dataKey: Syntax = (key) => {
  if (key.length > 253) return ['must be no more than 253 characters']
  if (!DATA_KEY.test(key)) return [DATA_KEY_RULE]
  if (key === '.' || key === '..') return [`must not be '${key}'`]
  return key.startsWith('..') ? ["must not start with '..'"] : []
}

const PERCENT = /^\d{1,9}%$/
const PERCENT_RULE =
  "a valid percent string must be a numeric string followed by an ending '%' (e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')"

export function validateIntOrPercent(field: Field, maxPercent = 100): void {
  if (typeof field.value !== 'string') field.atLeast(0)
  else if (!PERCENT.test(field.text)) field.invalid(PERCENT_RULE)
  else if (Number.parseInt(field.text, 10) > maxPercent) field.invalid(`must not be greater than ${maxPercent}%`)
}
