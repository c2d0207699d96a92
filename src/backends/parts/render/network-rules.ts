/** Renders the egress rules that the network policies of the `k3s` and `vkobe` backends share. */

import { isIP } from 'node:net'
import type { EgressRule } from '../../../api/v1alpha1/backend-k3s.ts'
import { Label } from '../../../api/v1alpha1/labels.ts'
import { unbracketed } from '../../../base/unbracketed.ts'
import { inRange } from '../../../net/in-range.ts'
import type { Block, PodInput, RenderTarget } from './manifest.ts'

/** The blocked ranges that enter the spec hash. Existing pools were hashed with this list, so changing it would replace their members. */
const HASHED_RANGES = [
  '10.0.0.0/8',
  '100.64.0.0/10',
  '168.63.129.16/32',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.168.0.0/16',
]
/**
 * The ranges that members may not reach by default. They usually contain the host's API server, nodes and pods, and the
 * metadata services of clouds.
 */
const PRIVATE_RANGES = [...HASHED_RANGES, '198.18.0.0/15', '240.0.0.0/4']
const PUBLIC_RANGES = ['0.0.0.0/0', '2000::/3']

export const DNS = ['UDP', 'TCP'].map((protocol) => ({ protocol, port: 53 }))
const DEFAULT_PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443, 'postgres:': 5432 }
/** The ports of metadata services, API servers and kubelets. A rule that is derived from a URL never opens them to every address. */
const SENSITIVE_PORTS = new Set([80, 443, 6443, 8443, 10_250])

export const rangeOf = (address: string): string => `${address}/${isIP(address) === 4 ? 32 : 128}`

export const namespaceNamed = (name: string): Block => ({ matchLabels: { 'kubernetes.io/metadata.name': name } })

/** Returns a network policy peer that selects the pods of a namespace, except the pods of members. */
export const podsOf = (namespace: string): Block => ({
  namespaceSelector: namespaceNamed(namespace),
  podSelector: { matchExpressions: [{ key: Label.cluster, operator: 'DoesNotExist' }] },
})

/**
 * Returns the narrowest egress rule that can be derived from a URL alone, given that a NetworkPolicy cannot match host
 * names. Returns undefined if the URL is invalid or no safe rule exists.
 */
export function ruleFor(text: string): EgressRule | undefined {
  const url = URL.parse(text)
  const port = url && (Number(url.port) || DEFAULT_PORTS[url.protocol])
  if (!url || !port) return undefined
  const host = unbracketed(url.hostname)
  if (isIP(host) !== 0) return { cidr: rangeOf(host), ports: [port] }
  // A Service's namespace is opened on all ports, because a policy matches the Service's target port, which the URL does not contain.
  const namespace = /\.([^.]+)\.svc(\.|$)/.exec(host)?.[1]
  if (namespace !== undefined) return { namespace }
  return SENSITIVE_PORTS.has(port) ? undefined : { ports: [port] }
}

/** Reports whether members may reach this address without an egress rule in their pool. */
export function isPublic(address: string, blockEgress: readonly string[] = []): boolean {
  const holds = (range: string): boolean => inRange(address, range)
  return PUBLIC_RANGES.some(holds) && ![...PRIVATE_RANGES, ...blockEgress].some(holds)
}

export function toPublic({ forFingerprint }: RenderTarget, blockEgress: readonly string[] = []): Block {
  const blocked = [...new Set([...(forFingerprint ? HASHED_RANGES : PRIVATE_RANGES), ...blockEgress])]
  const peerOf = (cidr: string): Block => {
    const except = blocked.filter((range) => inRange(range.replace(/\/.*/, ''), cidr))
    return { ipBlock: except.length === 0 ? { cidr } : { cidr, except } }
  }
  return { to: PUBLIC_RANGES.map(peerOf) }
}

/**
 * Returns the egress rules for the host's DNS. Allowing port 53 to every address is not enough. With the Amazon VPC
 * CNI, a range in `except` denies every port unless a narrower range is allowed. OpenShift's DNS pods listen on port
 * 5353.
 */
export function toHostDns({ forFingerprint, resolvers = [] }: PodInput): Block[] {
  if (forFingerprint) return [{ ports: DNS }]
  const kubeDns = {
    namespaceSelector: namespaceNamed('kube-system'),
    podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } },
  }
  return [
    { ports: DNS },
    { to: [kubeDns, ...resolvers.map((address) => ({ ipBlock: { cidr: rangeOf(address) } }))], ports: DNS },
    { to: [{ namespaceSelector: namespaceNamed('openshift-dns') }], ports: DNS.map((one) => ({ ...one, port: 5353 })) },
  ]
}

export const toAllowed = (target: RenderTarget, rules: readonly EgressRule[]): Block[] =>
  rules.map((rule) => egress(target, rule))

function egress({ forFingerprint }: RenderTarget, { cidr, namespace, ports }: EgressRule): Block {
  const to: Block[] = []
  if (cidr !== undefined) to.push({ ipBlock: { cidr } })
  if (namespace !== undefined) to.push(podsOf(namespace))
  return { to, ports: ports?.flatMap((port) => (port === 53 && !forFingerprint ? DNS : { protocol: 'TCP', port })) }
}
