/**
 * What confines a guest on the host. Its pods reach each other, their member and public addresses. The member's pod is
 * confined too, because its API server calls webhooks at any address that the guest names.
 */

import { quantityOf } from '../../../api/quantity.ts'
import { Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import {
  type Block,
  labelsOf,
  type Manifest,
  metadataOf,
  SERVER_ROLE,
  selectorOf,
} from '../../../backend-parts/render/manifest.ts'
import { DNS, egress, namespaceNamed, PUBLIC, rangeOf, ruleFor } from '../../../backend-parts/render/network-rules.ts'
import type { SyncPolicy } from '../../../core/sync/settings.ts'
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
  'services.nodeports': 0,
  'services.loadbalancers': 0,
}

/** A quota on requests refuses containers without them. A default limit would refuse those that request more than it. */
const DEFAULT_REQUEST = { cpu: '10m', memory: '16Mi' }

const quotaOf = (input: VkobeInput): Record<string, string | number> => ({
  ...DEFAULT_QUOTA,
  ...settingsOf(input).quota,
})

/** A pool allows a type of Service by giving it a quota. */
export function serviceTypesOf(input: VkobeInput): NonNullable<SyncPolicy['serviceTypes']> {
  const types = ['NodePort', 'LoadBalancer'] as const
  return types.filter((type) => quantityOf(String(quotaOf(input)[`services.${type.toLowerCase()}s`])) > 0)
}

/** The objects in the guest's namespace. They exist before the syncer does. */
export function guestIsolation(input: VkobeInput): Manifest[] {
  const { limitRange, networkPolicy, allowEgress = [] } = settingsOf(input)
  const metadata = { name: 'kobe', namespace: input.guestNamespace, labels: labelsOf(input) }
  const defaultRequest = { ...DEFAULT_REQUEST, ...limitRange?.defaultRequest }
  const limits = [{ type: 'Container', ...limitRange, defaultRequest }]
  const ownPods = { podSelector: {} }
  const member = { namespaceSelector: namespaceNamed(input.namespace), podSelector: memberPod(input) }
  // The traffic of a node port or a load balancer comes from any client or node, and a policy cannot tell it apart.
  const outside = serviceTypesOf(input).length > 0 ? [{}] : []
  const policy = policyOf(metadata, {
    ...ownPods,
    ingress: [{ from: [ownPods, member] }, ...outside],
    egress: [
      { to: [ownPods] },
      { to: [member], ports: [apiPort(input), ...DNS] },
      { to: PUBLIC },
      ...allowEgress.map(egress),
    ],
  })
  return [
    { apiVersion: 'v1', kind: 'ResourceQuota', metadata, spec: { hard: quotaOf(input) } },
    { apiVersion: 'v1', kind: 'LimitRange', metadata, spec: { limits } },
    ...(networkPolicy ? [policy] : []),
  ]
}

export function memberPolicy(input: VkobeInput): Manifest[] {
  const { networkPolicy, allowControlPlaneEgress = [] } = settingsOf(input)
  if (!networkPolicy) return []
  const { hostApi, storeEndpoints } = input
  const guests = { namespaceSelector: namespaceNamed(input.guestNamespace) }
  const operator = { podSelector: { matchLabels: { 'app.kubernetes.io/name': 'kobe' } } }
  const values = input.helperNamespaces
  const helpers = {
    namespaceSelector: { matchExpressions: values && [{ key: 'kubernetes.io/metadata.name', operator: 'In', values }] },
    podSelector: { matchLabels: { [Label.managedBy]: OPERATOR_NAME, [Label.instance]: input.name } },
  }
  const isExposed = (input.cluster.expose?.exposeType ?? 'ClusterIP') !== 'ClusterIP'
  const needed = [
    ...hostApi.addresses.map((address) => ({ cidr: rangeOf(address), ports: [hostApi.port] })),
    ...storeEndpoints.flatMap((url) => ruleFor(url) ?? []),
  ]
  const spec = {
    podSelector: memberPod(input),
    ingress: [
      { from: [guests], ports: [apiPort(input), ...DNS] },
      { from: isExposed ? undefined : [operator, helpers], ports: [apiPort(input)] },
    ],
    egress: [{ to: [guests] }, { ports: DNS }, { to: PUBLIC }, ...[...needed, ...allowControlPlaneEgress].map(egress)],
  }
  return [policyOf(metadataOf(input, 'isolation'), spec)]
}

const memberPod = (input: VkobeInput): Block => ({ matchLabels: selectorOf(input, SERVER_ROLE) })

const apiPort = (input: VkobeInput): Block => ({ protocol: 'TCP', port: settingsOf(input).proxyPort })

const policyOf = (metadata: Manifest['metadata'], spec: Block): Manifest => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata,
  spec: { policyTypes: ['Ingress', 'Egress'], ...spec },
})
