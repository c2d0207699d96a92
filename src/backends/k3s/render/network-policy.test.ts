import { BlockList, isIPv6 } from 'node:net'
import { describe, expect, it } from 'vitest'
import { K3S_DEFAULTS } from '../../../api/v1alpha1/backend-k3s.ts'
import { networkPolicy } from './network-policy.ts'

interface Rule {
  readonly to?: { ipBlock?: { cidr: string; except?: string[] } }[]
  readonly ports?: { port: number }[]
}

const render = (k3s: object = {}, mirrors: string[] = []) =>
  networkPolicy({
    name: 'm',
    namespace: 'ns',
    backend: { type: 'k3s', k3s: { ...K3S_DEFAULTS, ...k3s } },
    cluster: { version: 'v1', servers: 1, serverArgs: [], registryMirrors: { 'registry.example': mirrors } },
  })
const egress = (...args: Parameters<typeof render>) => render(...args)?.spec?.['egress'] as Rule[]

/** Evaluates the rules for an address that no selector matches. Nothing is sent anywhere. */
function allows(rules: Rule[], address: string, port: number): boolean {
  const family = (ip: string) => (isIPv6(ip) ? 'ipv6' : 'ipv4')
  const within = (cidr: string) => {
    const [network, prefix] = cidr.split('/') as [string, string]
    const range = new BlockList()
    range.addSubnet(network, Number(prefix), family(network))
    return range.check(address, family(address))
  }
  return rules
    .filter(({ ports }) => ports?.some((allowed) => allowed.port === port) ?? true)
    .some(
      ({ to = [] }) =>
        to.length === 0 || to.some(({ ipBlock }) => ipBlock && within(ipBlock.cidr) && !ipBlock.except?.some(within)),
    )
}

describe('the network policy of a k3s member', () => {
  it.each(['10.96.0.1', '172.20.0.1', '192.168.1.1', '100.64.0.1', '169.254.1.1', 'fd00::1'])(
    'blocks %s except for DNS',
    (address) => {
      const rules = egress({}, ['https://mirror.example', 'http://mirror.example', 'not a URL'])
      expect([53, 80, 443, 6443].filter((port) => allows(rules, address, port))).toEqual([53])
    },
  )

  it.each(['203.0.113.1', '2001:db8::1'])('allows the public address %s', (address) => {
    expect(allows(egress(), address, 443)).toBe(true)
  })

  it.each([
    ['a mirror', egress({}, ['https://10.1.2.3'])],
    ['allowEgress', egress({ allowEgress: [{ cidr: '10.1.2.3/32', ports: [443] }] })],
  ])('opens the address and port of %s, and no other', (_what, rules) => {
    expect([allows(rules, '10.1.2.3', 443), allows(rules, '10.1.2.3', 80), allows(rules, '10.1.2.4', 443)]).toEqual([
      true,
      false,
      false,
    ])
  })

  it("opens the namespace of a mirror's Service, except for other members", () => {
    expect(egress({}, ['http://cache.tools.svc.cluster.local']).at(-1)?.to).toEqual([
      {
        namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'tools' } },
        podSelector: { matchExpressions: [{ key: 'kobe.kunobi.ninja/cluster', operator: 'DoesNotExist' }] },
      },
    ])
  })

  it('is left out when the pool says so', () => {
    expect(render({ networkPolicy: false })).toBeUndefined()
  })
})
