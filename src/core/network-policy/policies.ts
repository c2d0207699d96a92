/** Says what NetworkPolicies mean: which pods they isolate, and which peers and ports their rules allow. */
import type { NetworkPolicyPeer, NetworkPolicyPort } from '../../api/builtin/generated/types.ts'
import type { NetworkPolicy } from '../../api/builtin/networking.ts'
import { selectorMatches } from '../../base/label-selector.ts'
import { blockHas } from './address-ranges.ts'

export type Direction = 'Ingress' | 'Egress'
type Labels = Readonly<Record<string, string>>

/** A pod with a network of its own. Policies neither isolate nor select a pod that uses its node's network. */
export interface PodEndpoint {
  readonly namespace: string
  readonly name: string
  readonly address: string
  readonly labels: Labels
  readonly namespaceLabels: Labels
  readonly ports: readonly { readonly name?: string; readonly protocol?: string; readonly containerPort: number }[]
}

/** One rule of a policy. An empty list of peers or ports allows all of them. */
export interface Rule {
  /** The policy's namespace, in which a peer without a `namespaceSelector` looks for pods. */
  readonly namespace: string | undefined
  readonly peers: readonly NetworkPolicyPeer[]
  readonly ports: readonly NetworkPolicyPort[]
}

export interface Connection {
  readonly from: PodEndpoint
  readonly to: PodEndpoint
  readonly protocol: string
  readonly port: number
}

export const qualifiedName = ({ namespace, name }: { readonly namespace?: string; readonly name: string }): string =>
  `${namespace}/${name}`

/** Reports whether the policy limits the pod's traffic in this direction. The API server has filled in `policyTypes`. */
export const isolates = ({ metadata, spec }: NetworkPolicy, pod: PodEndpoint, direction: Direction): boolean =>
  metadata.namespace === pod.namespace &&
  spec?.policyTypes?.includes(direction) === true &&
  selectorMatches(spec.podSelector ?? {}, pod.labels)

export function rulesOf({ metadata: { namespace }, spec }: NetworkPolicy, direction: Direction): Rule[] {
  return direction === 'Ingress'
    ? (spec?.ingress ?? []).map(({ from = [], ports = [] }) => ({ namespace, peers: from, ports }))
    : (spec?.egress ?? []).map(({ to = [], ports = [] }) => ({ namespace, peers: to, ports }))
}

/** Reports whether one of the rule's selectors matches the pod. The rule's `ipBlock`s are not considered. */
export const selectsPeer = ({ namespace, peers }: Rule, pod: PodEndpoint): boolean =>
  peers.some(
    ({ ipBlock, namespaceSelector, podSelector = {} }) =>
      ipBlock === undefined &&
      (namespaceSelector ? selectorMatches(namespaceSelector, pod.namespaceLabels) : pod.namespace === namespace) &&
      selectorMatches(podSelector, pod.labels),
  )

/** Returns the numbers that a port's name has in the pod that is called. */
export const numbersOf = ({ port, protocol = 'TCP' }: NetworkPolicyPort, to: PodEndpoint): number[] =>
  to.ports
    .filter((one) => one.name === port && (one.protocol ?? 'TCP') === protocol)
    .map(({ containerPort }) => containerPort)

function hasPort(allowed: NetworkPolicyPort, { to, protocol, port }: Connection): boolean {
  if ((allowed.protocol ?? 'TCP') !== protocol) return false
  if (typeof allowed.port === 'string') return numbersOf(allowed, to).includes(port)
  return allowed.port === undefined || (port >= allowed.port && port <= (allowed.endPort ?? allowed.port))
}

const hasPeer = (rule: Rule, pod: PodEndpoint): boolean =>
  rule.peers.length === 0 ||
  selectsPeer(rule, pod) ||
  rule.peers.some(({ ipBlock }) => ipBlock !== undefined && blockHas(ipBlock, pod.address))

/** Returns the policies that keep a connection from being opened, or none if both of its ends allow it. */
export function blockersOf(policies: readonly NetworkPolicy[], connection: Connection): NetworkPolicy[] {
  const blockersAt = (pod: PodEndpoint, direction: Direction, peer: PodEndpoint): NetworkPolicy[] => {
    const isolating = policies.filter((policy) => isolates(policy, pod, direction))
    const isAllowed = isolating
      .flatMap((policy) => rulesOf(policy, direction))
      .some(
        (rule) =>
          hasPeer(rule, peer) && (rule.ports.length === 0 || rule.ports.some((one) => hasPort(one, connection))),
      )
    return isAllowed ? [] : isolating
  }
  const { from, to } = connection
  return [...blockersAt(from, 'Egress', to), ...blockersAt(to, 'Ingress', from)]
}

/** Rates how close a policy comes to allowing a connection: 2 if one of its rules has the peer, and 1 if one has the port. */
export function closenessOf(policy: NetworkPolicy, direction: Direction, connection: Connection): number {
  const rules = rulesOf(policy, direction)
  if (
    rules.some(
      (rule) => rule.peers.length > 0 && hasPeer(rule, direction === 'Egress' ? connection.to : connection.from),
    )
  )
    return 2
  return rules.some(({ ports }) => ports.some((one) => hasPort(one, connection))) ? 1 : 0
}
