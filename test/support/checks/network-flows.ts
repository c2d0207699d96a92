/** Evaluates network policies as the network plugins of hosts do. It only computes: nothing is sent anywhere. */

import type { DraftObject } from '../../../src/api/resource.ts'
import { type LabelSelector, selectorMatches } from '../../../src/base/label-selector.ts'
import { inRange } from '../../../src/net/in-range.ts'

/**
 * - `standard` judges as the Kubernetes API says, after the address of a Service is translated. So does that of OpenShift.
 * - `amazon` judges what leaves a pod before that translation, by the longest prefix that holds the address.
 * - `cilium` finds neither pods nor nodes in a range, and has a kind of policy that names the API server.
 */
export const PLUGINS = ['standard', 'amazon', 'cilium'] as const
export type Plugin = (typeof PLUGINS)[number]

/** A pod has a namespace; anything else has only an address. */
export interface Party {
  readonly address: string
  readonly namespace?: string
  readonly labels?: Readonly<Record<string, string>>
  /** It is the host's API server, and runs on a node. */
  readonly isApiServer?: boolean
  /** The Service through which it is called. That of a pod selects all its labels. `port` is left out if it is the pod's. */
  readonly service?: { readonly address: string; readonly port?: string }
}

interface Range {
  readonly cidr: string
  readonly except?: readonly string[]
}

interface Peer {
  readonly ipBlock?: Range
  readonly namespaceSelector?: LabelSelector
  readonly podSelector?: LabelSelector
}

interface Rule {
  readonly from?: readonly Peer[]
  readonly to?: readonly Peer[]
  readonly ports?: readonly { readonly port: number | string; readonly protocol?: string }[]
}

interface PolicySpec {
  readonly podSelector: LabelSelector
  readonly policyTypes: readonly string[]
  readonly ingress?: readonly Rule[]
  readonly egress?: readonly Rule[]
}

interface CiliumSpec {
  readonly endpointSelector: LabelSelector
  readonly egress: readonly { readonly toEntities: readonly string[]; readonly toPorts?: readonly Rule[] }[]
}

/** A connection as the policies of `own` see it. */
interface Side {
  readonly own: Party
  readonly other: Party
  readonly port: string
}

const specsOf = <Spec>(policies: readonly DraftObject[], kind: string, { namespace }: Party): Spec[] =>
  policies
    .filter((policy) => policy.kind === kind && policy.metadata.namespace === namespace)
    .map((policy) => (policy as DraftObject & { spec: Spec }).spec)

/** @param port the one that `to` listens on, such as `443/TCP` */
export function isAllowed(policies: readonly DraftObject[], from: Party, to: Party, port: string): boolean {
  return isAllowedBy('standard', policies, { own: from, other: to, port })
}

export function isAllowedBy(plugin: Plugin, policies: readonly DraftObject[], outgoing: Side): boolean {
  const passes = (type: 'Ingress' | 'Egress', side: Side): boolean => {
    const specs = specsOf<PolicySpec>(policies, 'NetworkPolicy', side.own).filter(
      ({ podSelector, policyTypes }) => policyTypes.includes(type) && selectorMatches(podSelector, side.own.labels),
    )
    const rules = specs.flatMap(({ ingress = [], egress = [] }) => (type === 'Ingress' ? ingress : egress))
    if (specs.length === 0) return true
    if (plugin === 'amazon' && type === 'Egress') return leavesOnAmazon(rules, side)
    return rules.some((rule) => matches(rule, side, plugin))
  }
  const leaves = passes('Egress', outgoing) || (plugin === 'cilium' && namesApiServer(policies, outgoing))
  return leaves && passes('Ingress', { ...outgoing, own: outgoing.other, other: outgoing.own })
}

const opens = ({ ports = [] }: Rule, port: string): boolean =>
  ports.length === 0 || ports.some((one) => `${one.port}/${one.protocol ?? 'TCP'}` === port)

function matches(rule: Rule, { own, other, port }: Side, plugin: Plugin): boolean {
  const peers = rule.to ?? rule.from ?? []
  const hasAddress = plugin !== 'cilium' || (other.namespace === undefined && !other.isApiServer)
  const isPeer = (peer: Peer): boolean =>
    peer.ipBlock === undefined ? selects(peer, own, other) : hasAddress && holds(peer.ipBlock, other.address)
  return opens(rule, port) && (peers.length === 0 || peers.some(isPeer))
}

const holds = ({ cidr, except = [] }: Range, address: string): boolean =>
  inRange(address, cidr) && !except.some((range) => inRange(address, range))

function selects({ namespaceSelector, podSelector = {} }: Peer, own: Party, other: Party): boolean {
  if (other.namespace === undefined || !selectorMatches(podSelector, other.labels)) return false
  if (namespaceSelector === undefined) return other.namespace === own.namespace
  return selectorMatches(namespaceSelector, { 'kubernetes.io/metadata.name': other.namespace })
}

function namesApiServer(policies: readonly DraftObject[], { own, other, port }: Side): boolean {
  const rules = specsOf<CiliumSpec>(policies, 'CiliumNetworkPolicy', own)
    .filter(({ endpointSelector }) => selectorMatches(endpointSelector, own.labels))
    .flatMap(({ egress }) => egress.filter(({ toEntities }) => toEntities.includes('kube-apiserver')))
  return other.isApiServer === true && rules.some(({ toPorts = [{}] }) => toPorts.some((one) => opens(one, port)))
}

/**
 * Every peer becomes a range, and only a selector also yields the address of a Service. Each excepted range denies all ports,
 * unless it is allowed itself. The longest range decides, with the ports of the wider ones that do not except it.
 */
function leavesOnAmazon(rules: readonly Rule[], { own, other, port }: Side): boolean {
  const { address, port: dialled = port } = other.service ?? { address: other.address }
  const entries = rules.flatMap((rule) =>
    (rule.to?.length ? rule.to : ['0.0.0.0/0', '::/0'].map((cidr): Peer => ({ ipBlock: { cidr } }))).flatMap((peer) => {
      if (peer.ipBlock !== undefined) return [{ except: [], ...peer.ipBlock, isOpen: opens(rule, dialled) }]
      const cidr = `${address}/${address.includes(':') ? 128 : 32}`
      return selects(peer, own, other) ? [{ cidr, except: [], isOpen: opens(rule, port) }] : []
    }),
  )
  const holding = entries.filter(({ cidr }) => inRange(address, cidr))
  const excepted = (list: typeof entries) => list.flatMap(({ except }) => except).filter((one) => inRange(address, one))
  const longest = (ranges: readonly string[]): number => Math.max(...ranges.map((cidr) => Number(cidr.split('/')[1])))
  if (longest(excepted(entries)) > longest(holding.map(({ cidr }) => cidr))) return false
  return holding.some(({ cidr, isOpen }) => isOpen && excepted(holding.filter((one) => one.cidr === cidr)).length === 0)
}
