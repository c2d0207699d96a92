/** Evaluates NetworkPolicies as the Kubernetes API defines them. It only computes: nothing is sent anywhere. */
import { BlockList, isIPv6 } from 'node:net'
import { type LabelSelector, selectorMatches } from '../../../src/api/label-selector.ts'
import type { DraftObject } from '../../../src/api/resource.ts'

/** A pod has a namespace; anything else has only an address. */
export interface Party {
  readonly address: string
  readonly namespace?: string
  readonly labels?: Readonly<Record<string, string>>
}

interface Peer {
  readonly ipBlock?: { readonly cidr: string; readonly except?: readonly string[] }
  readonly namespaceSelector?: LabelSelector
  readonly podSelector?: LabelSelector
}

interface Rule {
  readonly from?: readonly Peer[]
  readonly to?: readonly Peer[]
  readonly ports?: readonly { readonly port: number; readonly protocol: string }[]
}

interface PolicySpec {
  readonly podSelector: LabelSelector
  readonly policyTypes: readonly string[]
  readonly ingress?: readonly Rule[]
  readonly egress?: readonly Rule[]
}

/** @param port such as `443/TCP` */
export function isAllowed(policies: readonly DraftObject[], from: Party, to: Party, port: string): boolean {
  const passes = (type: 'Ingress' | 'Egress', own: Party, other: Party): boolean => {
    const specs = policies
      .filter(({ kind, metadata }) => kind === 'NetworkPolicy' && metadata.namespace === own.namespace)
      .map((policy) => (policy as DraftObject & { spec: PolicySpec }).spec)
      .filter(({ podSelector, policyTypes }) => policyTypes.includes(type) && selectorMatches(podSelector, own.labels))
    const rules = specs.flatMap(({ ingress = [], egress = [] }) => (type === 'Ingress' ? ingress : egress))
    const matches = ({ from: sources, to: peers = sources ?? [], ports = [] }: Rule): boolean =>
      (ports.length === 0 || ports.some((one) => `${one.port}/${one.protocol}` === port)) &&
      (peers.length === 0 || peers.some((peer) => selects(peer, own, other)))
    return specs.length === 0 || rules.some(matches)
  }
  return passes('Egress', from, to) && passes('Ingress', to, from)
}

function selects({ ipBlock, namespaceSelector, podSelector = {} }: Peer, own: Party, other: Party): boolean {
  const holds = (cidr: string): boolean => isWithin(other.address, cidr)
  if (ipBlock !== undefined) return holds(ipBlock.cidr) && !ipBlock.except?.some(holds)
  if (other.namespace === undefined || !selectorMatches(podSelector, other.labels)) return false
  if (namespaceSelector === undefined) return other.namespace === own.namespace
  return selectorMatches(namespaceSelector, { 'kubernetes.io/metadata.name': other.namespace })
}

function isWithin(address: string, cidr: string): boolean {
  const family = (ip: string) => (isIPv6(ip) ? 'ipv6' : 'ipv4')
  const [network = '', prefix] = cidr.split('/')
  const range = new BlockList()
  range.addSubnet(network, Number(prefix), family(network))
  return range.check(address, family(address))
}
