/**
 * Renders the quotas and network policies that confine a guest cluster on the host. By default, the guest's pods may
 * reach each other, their member's pod and public addresses. The member's pod is confined too, because its API server
 * calls webhooks at any address that the guest names.
 */

import { CILIUM_POLICIES, NETWORK_POLICIES } from '../../../api/builtin/networking.ts'
import { quantityOf } from '../../../api/quantity.ts'
import { apiVersionOf } from '../../../api/resource.ts'
import { Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import type { SyncPolicy } from '../../../core/sync/settings.ts'
import {
  type Block,
  labelsOf,
  type Manifest,
  metadataOf,
  SERVER_ROLE,
  selectorOf,
} from '../../parts/render/manifest.ts'
import {
  DNS,
  namespaceNamed,
  rangeOf,
  ruleFor,
  toAllowed,
  toHostDns,
  toPublic,
} from '../../parts/render/network-rules.ts'
import { ingressController } from './features.ts'
import { settingsOf, type VkobeInput } from './input.ts'

/**
 * The default ResourceQuota of a guest namespace. The pool's `quota` overrides individual entries. Each pod also uses
 * up one Secret, for its token.
 */
const DEFAULT_QUOTA = {
  pods: 250,
  services: 100,
  secrets: 1000,
  configmaps: 500,
  persistentvolumeclaims: 20,
  'count/endpointslices.discovery.k8s.io': 500,
  'count/poddisruptionbudgets.policy': 100,
  'requests.cpu': 8,
  'requests.memory': '16Gi',
  'requests.storage': '100Gi',
  'services.loadbalancers': 0,
}

/**
 * The default resource requests of the LimitRange, because a quota on requests refuses containers that have none. There
 * is no default limit, because it would refuse containers that request more.
 */
const DEFAULT_REQUEST = { cpu: '10m', memory: '16Mi' }

/**
 * The number of node ports that each allowed load balancer gets. The quota on node ports also counts those of load
 * balancers, to which most clouds send their traffic.
 */
const NODE_PORTS_PER_LOAD_BALANCER = 10

const allowance = (input: VkobeInput, resource: string): number =>
  quantityOf(String(settingsOf(input).quota?.[resource] ?? 0))

/** Returns the number of node ports to allow for load balancers, if the pool sets no quota for node ports itself. */
function impliedNodePorts(input: VkobeInput): number {
  if (input.forFingerprint || settingsOf(input).quota?.['services.nodeports'] !== undefined) return 0
  return NODE_PORTS_PER_LOAD_BALANCER * allowance(input, 'services.loadbalancers')
}

const quotaOf = (input: VkobeInput): Record<string, string | number> => ({
  ...DEFAULT_QUOTA,
  'services.nodeports': impliedNodePorts(input),
  ...(settingsOf(input).ingress && { 'count/ingresses.networking.k8s.io': 50 }),
  ...(settingsOf(input).ingress?.gateway && { 'count/httproutes.gateway.networking.k8s.io': 100 }),
  ...settingsOf(input).quota,
})

/** Returns the Service types that the guest may expose. A pool allows NodePort or LoadBalancer by giving that type a quota above 0. */
function serviceTypesOf(input: VkobeInput): NonNullable<SyncPolicy['serviceTypes']> {
  const types = ['NodePort', 'LoadBalancer'] as const
  return types.filter((type) => allowance(input, `services.${type.toLowerCase()}s`) > 0)
}

export const servicePolicyOf = (input: VkobeInput): SyncPolicy => ({
  serviceTypes: serviceTypesOf(input),
  ...(impliedNodePorts(input) > 0 && { loadBalancerNodePorts: true }),
})

/** Renders the ResourceQuota, LimitRange and NetworkPolicy of the guest namespace. They are created before the syncer starts. */
export function guestIsolation(input: VkobeInput): Manifest[] {
  const { limitRange, networkPolicy, allowEgress = [], blockEgress } = settingsOf(input)
  const metadata = { name: 'kobe', namespace: input.guestNamespace, labels: labelsOf(input) }
  const defaultRequest = { ...DEFAULT_REQUEST, ...limitRange?.defaultRequest }
  const limits = [{ type: 'Container', ...limitRange, defaultRequest }]
  const ownPods = { podSelector: {} }
  const member = { namespaceSelector: namespaceNamed(input.namespace), podSelector: memberPod(input) }
  // If node ports or load balancers are allowed, all incoming traffic is admitted. Their traffic may come from any
  // client or node, and a policy cannot distinguish it from other traffic.
  const outside = serviceTypesOf(input).length > 0 ? [{}] : []
  const policy = policyOf(metadata, {
    ...ownPods,
    ingress: [{ from: [ownPods, member, ...ingressController(input)] }, ...outside],
    egress: [
      { to: [ownPods] },
      { to: [member], ports: [apiPort(input), ...DNS] },
      toPublic(input, blockEgress),
      ...toAllowed(input, allowEgress),
    ],
  })
  return [
    { apiVersion: 'v1', kind: 'ResourceQuota', metadata, spec: { hard: quotaOf(input) } },
    { apiVersion: 'v1', kind: 'LimitRange', metadata, spec: { limits } },
    ...(networkPolicy ? [policy] : []),
  ]
}

export function memberPolicy(input: VkobeInput): Manifest[] {
  const { networkPolicy, allowControlPlaneEgress = [], blockEgress } = settingsOf(input)
  if (!networkPolicy) return []
  const { hostApi, hostApiService, storeEndpoints } = input
  const guests = { namespaceSelector: namespaceNamed(input.guestNamespace) }
  const operator = { podSelector: { matchLabels: { 'app.kubernetes.io/name': 'kobe' } } }
  const values = input.helperNamespaces
  const helpers = {
    namespaceSelector: { matchExpressions: values && [{ key: 'kubernetes.io/metadata.name', operator: 'In', values }] },
    podSelector: { matchLabels: { [Label.managedBy]: OPERATOR_NAME, [Label.instance]: input.name } },
  }
  const isExposed = (input.cluster.expose?.exposeType ?? 'ClusterIP') !== 'ClusterIP'
  const needed = [
    // Both the endpoints and the Service address of the host's API are allowed. Most network plugins check a packet
    // after the Service address is translated, but the Amazon VPC CNI checks it before.
    ...[hostApi, hostApiService ?? []]
      .flat()
      .flatMap(({ addresses, port }) => addresses.map((address) => ({ cidr: rangeOf(address), ports: [port] }))),
    ...storeEndpoints.flatMap((url) => ruleFor(url) ?? []),
  ]
  const spec = {
    podSelector: memberPod(input),
    ingress: [
      { from: [guests], ports: [apiPort(input), ...DNS] },
      { from: isExposed ? undefined : [operator, helpers], ports: [apiPort(input)] },
    ],
    egress: [
      { to: [guests] },
      ...toHostDns(input),
      toPublic(input, blockEgress),
      ...toAllowed(input, [...needed, ...allowControlPlaneEgress]),
    ],
  }
  return [policyOf(metadataOf(input, 'isolation'), spec)]
}

/**
 * Renders the CiliumNetworkPolicy that lets the member's pod reach the host's API server. Under Cilium, an `ipBlock`
 * never matches a node, and so never matches an API server that runs on one.
 */
function ciliumPolicy(input: VkobeInput): Manifest {
  const toPorts = [{ ports: [{ protocol: 'TCP', port: String(input.hostApi.port) }] }]
  return {
    apiVersion: apiVersionOf(CILIUM_POLICIES),
    kind: CILIUM_POLICIES.kind,
    metadata: metadataOf(input, 'isolation'),
    spec: { endpointSelector: memberPod(input), egress: [{ toEntities: ['kube-apiserver'], toPorts }] },
  }
}

/** Returns all network policies of a member, with the one for its own pod first. */
export function networkPolicies(input: VkobeInput): Manifest[] {
  const policies = [
    ...memberPolicy(input),
    ...guestIsolation(input).filter(({ kind }) => kind === NETWORK_POLICIES.kind),
  ]
  return policies.length > 0 && input.hasCilium ? [...policies, ciliumPolicy(input)] : policies
}

const memberPod = (input: VkobeInput): Block => ({ matchLabels: selectorOf(input, SERVER_ROLE) })

const apiPort = (input: VkobeInput): Block => ({ protocol: 'TCP', port: settingsOf(input).proxyPort })

const policyOf = (metadata: Manifest['metadata'], spec: Block): Manifest => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata,
  spec: { policyTypes: ['Ingress', 'Egress'], ...spec },
})
