/**
 * What confines a guest on the host. Its pods reach each other, their member and public addresses. The member's pod is
 * confined too, because its API server calls webhooks at any address that the guest names.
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

/** The pool's `quota` overrides these one by one. Each pod also takes a Secret, for its token. */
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

/** A quota on requests refuses containers without them. A default limit would refuse those that request more than it. */
const DEFAULT_REQUEST = { cpu: '10m', memory: '16Mi' }

/** The quota on node ports also counts those of load balancers, and most clouds send their traffic there. */
const NODE_PORTS_PER_LOAD_BALANCER = 10

const allowance = (input: VkobeInput, resource: string): number =>
  quantityOf(String(settingsOf(input).quota?.[resource] ?? 0))

/** The node ports that load balancers get in a pool that has no quota for node ports. */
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

/** A pool allows a type of Service by giving it a quota. */
function serviceTypesOf(input: VkobeInput): NonNullable<SyncPolicy['serviceTypes']> {
  const types = ['NodePort', 'LoadBalancer'] as const
  return types.filter((type) => allowance(input, `services.${type.toLowerCase()}s`) > 0)
}

export const servicePolicyOf = (input: VkobeInput): SyncPolicy => ({
  serviceTypes: serviceTypesOf(input),
  ...(impliedNodePorts(input) > 0 && { loadBalancerNodePorts: true }),
})

/** The objects in the guest's namespace. They exist before the syncer does. */
export function guestIsolation(input: VkobeInput): Manifest[] {
  const { limitRange, networkPolicy, allowEgress = [], blockEgress } = settingsOf(input)
  const metadata = { name: 'kobe', namespace: input.guestNamespace, labels: labelsOf(input) }
  const defaultRequest = { ...DEFAULT_REQUEST, ...limitRange?.defaultRequest }
  const limits = [{ type: 'Container', ...limitRange, defaultRequest }]
  const ownPods = { podSelector: {} }
  const member = { namespaceSelector: namespaceNamed(input.namespace), podSelector: memberPod(input) }
  // The traffic of a node port or a load balancer comes from any client or node, and a policy cannot tell it apart.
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
    // Most network plugins judge a packet after the address of a Service is translated, and the Amazon VPC CNI before.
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

/** To Cilium, a range holds no node, and so no API server that runs on one. */
function ciliumPolicy(input: VkobeInput): Manifest {
  const toPorts = [{ ports: [{ protocol: 'TCP', port: String(input.hostApi.port) }] }]
  return {
    apiVersion: apiVersionOf(CILIUM_POLICIES),
    kind: CILIUM_POLICIES.kind,
    metadata: metadataOf(input, 'isolation'),
    spec: { endpointSelector: memberPod(input), egress: [{ toEntities: ['kube-apiserver'], toPorts }] },
  }
}

/** All network policies of a member, that of its own pod first. */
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
