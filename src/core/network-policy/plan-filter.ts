/**
 * Plans the iptables rules with which one node enforces NetworkPolicies for its own pods.
 *
 * Only the first packet of a connection is judged, in this order:
 * 1. What the node itself sends passes, so that the kubelet's probes work.
 * 2. A DNS query is judged as a connection to the pod that would serve DNS on another cluster.
 * 3. If the sender is an isolated pod of this node, one of its egress rules must allow the packet.
 * 4. If the receiver is an isolated pod of this node, one of its ingress rules must allow the packet.
 *
 * The rules are in the table `mangle`, at the hooks POSTROUTING and INPUT. There, a Service's address has been
 * translated, the sender's has not, and kube-proxy has already rejected calls to a Service without endpoints.
 */
import type { NetworkPolicyPort } from '../../api/builtin/generated/types.ts'
import type { NetworkPolicy } from '../../api/builtin/networking.ts'
import type { Dropped } from '../../api/node-api.ts'
import { blockHas, rangesOf } from './address-ranges.ts'
import {
  blockersOf,
  type Direction,
  isolates,
  numbersOf,
  type PodEndpoint,
  qualifiedName,
  type Rule,
  rulesOf,
  selectsPeer,
} from './policies.ts'

export interface ClusterNetwork {
  readonly policies: readonly NetworkPolicy[]
  /** The pods of all nodes. */
  readonly pods: readonly PodEndpoint[]
  /** The address at which pods reach the cluster's DNS, and the pod that policies see in its place. */
  readonly dns: { readonly address: string; readonly pod: PodEndpoint }
  /** An address whose connections no policy blocks. */
  readonly exempt: string
}

export interface FilterPlan {
  /** The rules in the format of iptables-restore, or none if no policy affects a pod of the node. */
  readonly rules: readonly string[]
  /** The node's pods, each with the policies that can drop each kind of its packets, as `namespace/name`. */
  readonly pods: readonly {
    readonly pod: PodEndpoint
    readonly policies: Readonly<Record<keyof Dropped, readonly string[]>>
  }[]
}

/** The packets that one rule has dropped for the pod with this address. */
export interface DropCount {
  readonly address: string
  readonly kind: keyof Dropped
  readonly packets: number
}

const ENTRY = 'KOBE-POLICIES'
const HOOKS = ['POSTROUTING', 'INPUT']
const DNS_PORT = 53
const SIDES = {
  Egress: { chain: 'KOBE-EGRESS', own: '-s', peer: '-d', allowed: 'KOBE-INGRESS', kind: 'egress' },
  Ingress: { chain: 'KOBE-INGRESS', own: '-d', peer: '-s', allowed: 'ACCEPT', kind: 'ingress' },
} as const

const append = (chain: string, match: string, target: string): string =>
  ['-A', chain, match, '-j', target].filter(Boolean).join(' ')

/** Returns a rule that drops packets. Its comment lets `dropCountsIn` tell whose packets they were. */
const drop = (chain: string, match: string, kind: keyof Dropped, { address }: PodEndpoint): string =>
  append(chain, `${match} -m comment --comment ${kind}:${address}`, 'DROP')

export function planFilter(network: ClusterNetwork, podRange: string): FilterPlan {
  const own = network.pods.filter(({ address }) => blockHas({ cidr: podRange }, address))
  const pods = own.map((pod) => ({ pod, policies: policiesOver(network, pod) }))
  const affected = pods.filter(({ policies }) => Object.values(policies).flat().length > 0).map(({ pod }) => pod)
  if (affected.length === 0) return { rules: [], pods }
  const rules = [
    append(ENTRY, '-m conntrack ! --ctstate NEW', 'RETURN'),
    append(ENTRY, '-m addrtype --src-type LOCAL', 'RETURN'),
    append(ENTRY, `-s ${network.exempt}`, 'RETURN'),
    ...affected.flatMap((pod) => dnsRules(network, pod)),
    append(ENTRY, '', SIDES.Egress.chain),
    ...sideRules(network, affected, 'Egress'),
    ...sideRules(network, affected, 'Ingress'),
  ]
  return { rules, pods }
}

const dnsBlockers = ({ policies, dns }: ClusterNetwork, from: PodEndpoint, protocol: string): NetworkPolicy[] =>
  blockersOf(policies, { from, to: dns.pod, protocol, port: DNS_PORT })

function policiesOver(network: ClusterNetwork, pod: PodEndpoint): FilterPlan['pods'][number]['policies'] {
  const namesOf = (policies: readonly NetworkPolicy[]): string[] =>
    [...new Set(policies.map(({ metadata }) => qualifiedName(metadata)))].sort()
  return {
    ingress: namesOf(network.policies.filter((one) => isolates(one, pod, 'Ingress'))),
    egress: namesOf(network.policies.filter((one) => isolates(one, pod, 'Egress'))),
    dns: namesOf([...dnsBlockers(network, pod, 'UDP'), ...dnsBlockers(network, pod, 'TCP')]),
  }
}

/**
 * Returns the verdicts on a pod's DNS queries. The DNS shares its address with the API server and a kubelet, so
 * treating that address as a pod's would open their ports to a rule that allows all of `kube-system`.
 */
function dnsRules(network: ClusterNetwork, pod: PodEndpoint): string[] {
  return ['UDP', 'TCP'].map((protocol) => {
    const match = `-s ${pod.address} -d ${network.dns.address} -p ${protocol.toLowerCase()} --dport ${DNS_PORT}`
    return dnsBlockers(network, pod, protocol).length > 0
      ? drop(ENTRY, match, 'dns', pod)
      : append(ENTRY, match, 'RETURN')
  })
}

/**
 * Returns the rules of one direction. Each policy has a chain for its ports, and each of its rules a chain for its
 * peers, so that the number of iptables rules is the sum of pods, ports and peers rather than their product.
 */
function sideRules({ policies, pods }: ClusterNetwork, own: readonly PodEndpoint[], direction: Direction): string[] {
  const side = SIDES[direction]
  const ofPolicies = policies.flatMap((policy, place) => {
    const isolated = own.filter((pod) => isolates(policy, pod, direction))
    if (isolated.length === 0) return []
    const chain = `${side.chain}-${place}`
    const receivers = direction === 'Ingress' ? isolated : pods
    return [
      ...isolated.map(({ address }) => append(side.chain, `${side.own} ${address}`, chain)),
      ...rulesOf(policy, direction).flatMap((rule, at) => [
        ...portMatches(rule, receivers).map((match) => append(chain, match, `${chain}-${at}`)),
        ...peerMatches(rule, pods, side.peer).map((match) => append(`${chain}-${at}`, match, side.allowed)),
      ]),
    ]
  })
  const denials = own
    .filter((pod) => policies.some((policy) => isolates(policy, pod, direction)))
    .map((pod) => drop(side.chain, `${side.own} ${pod.address}`, side.kind, pod))
  return [...ofPolicies, ...denials, append(side.chain, '', side.allowed)]
}

function portMatches({ ports }: Rule, receivers: readonly PodEndpoint[]): string[] {
  const matchesOf = (allowed: NetworkPolicyPort): string[] => {
    const { protocol = 'TCP', port, endPort } = allowed
    const match = `-p ${protocol.toLowerCase()}`
    if (port === undefined) return [match]
    if (typeof port === 'number') return [`${match} --dport ${port}${endPort === undefined ? '' : `:${endPort}`}`]
    return receivers.flatMap((to) =>
      numbersOf(allowed, to).map((number) => `-d ${to.address} ${match} --dport ${number}`),
    )
  }
  return ports.length === 0 ? [''] : ports.flatMap(matchesOf)
}

function peerMatches(rule: Rule, pods: readonly PodEndpoint[], flag: string): string[] {
  if (rule.peers.length === 0) return ['']
  const blocks = rule.peers.flatMap(({ ipBlock }) => (ipBlock ? rangesOf(ipBlock) : []))
  const selected = pods.filter((pod) => selectsPeer(rule, pod)).map(({ address }) => address)
  return [...blocks, ...selected].map((range) => `${flag} ${range}`)
}

const chainsIn = (text: string): Set<string> => new Set(text.match(/\bKOBE-(POLICIES|EGRESS|INGRESS|FLOWS)[-\d]*/g))

/**
 * Returns the input for `iptables-restore --noflush` that replaces Kobe's rules in one step, and leaves all others alone.
 * `saved` is what `iptables-save` prints of the table now.
 */
export function renderRestore(rules: readonly string[], saved: string): string {
  const present = chainsIn(saved)
  const wanted = chainsIn(rules.join('\n')).add(ENTRY)
  const unhooked = HOOKS.filter((hook) => !saved.includes(append(hook, '', ENTRY)))
  const lines = [
    '*mangle',
    // Declaring a chain creates it or empties it.
    ...[...present.union(wanted)].map((chain) => `:${chain} - [0:0]`),
    ...rules,
    ...[...present.difference(wanted)].map((chain) => `-X ${chain}`),
    ...unhooked.map((hook) => append(hook, '', ENTRY)),
    'COMMIT',
  ]
  return `${lines.join('\n')}\n`
}

/** Reads the counters of Kobe's dropping rules from the output of `iptables-save --counters`. */
export const dropCountsIn = (saved: string): DropCount[] =>
  [...saved.matchAll(/^\[([1-9]\d*):\d+\] -A KOBE-.* --comment "?(dns|egress|ingress):([\d.]+)/gm)].map(
    ([, packets, kind, address = '']) => ({ address, kind: kind as keyof Dropped, packets: Number(packets) }),
  )
