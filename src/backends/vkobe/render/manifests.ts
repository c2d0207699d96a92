/** Renders the objects of a vkobe member, except its anchor ConfigMap, Secrets and CiliumNetworkPolicy. */
import { Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import {
  type Block,
  disruptionBudget,
  labelsOf,
  type Manifest,
  metadataOf,
  SERVER_ROLE,
  selectorOf,
} from '../../parts/render/manifest.ts'
import { metricsBindingOf } from './features.ts'
import { isEphemeral, PORTS, settingsOf, type VkobeInput } from './input.ts'
import { guestIsolation, memberPolicy } from './isolation.ts'
import { serverStatefulSet, syncerAccountOf, syncerConfigMap } from './server.ts'

const RBAC = 'rbac.authorization.k8s.io'

/**
 * Renders the member's API and DNS Services. They are created first, because their addresses go into the certificate
 * and the syncer's settings.
 */
export function services(input: VkobeInput): { api: Manifest; dns: Manifest } {
  const { exposeType = 'ClusterIP', nodePort } = input.cluster.expose ?? {}
  const service = (suffix: string, spec: Block): Manifest => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: metadataOf(input, suffix, SERVER_ROLE),
    // Addresses are published even if the pod is not Ready, so that the API server stays reachable while the syncer restarts.
    spec: { selector: selectorOf(input, SERVER_ROLE), publishNotReadyAddresses: true, ...spec },
  })
  const dnsPorts = ['UDP', 'TCP'].map((protocol) => ({ name: protocol.toLowerCase(), protocol, port: PORTS.dns }))
  const targetPort = settingsOf(input).proxyPort
  return {
    api: service('api', { type: exposeType, ports: [{ name: 'api', port: 443, targetPort, nodePort }] }),
    dns: service('dns', { ports: dnsPorts }),
  }
}

/**
 * Renders the host namespace for the guest's pods, followed by the bindings that give the operator and the syncer their
 * rights. The ClusterRoles are defined in deploy/rbac/vkobe*.yaml.
 */
export function guestAccess(input: VkobeInput): [Manifest, ...Manifest[]] {
  const { guestNamespace: namespace } = input
  const labels = { ...labelsOf(input), [Label.memberNamespace]: input.namespace }
  const binding = (kind: string, metadata: Manifest['metadata'], role: string, account: string): Manifest => ({
    apiVersion: `${RBAC}/v1`,
    kind,
    metadata,
    roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: role },
    subjects: [{ kind: 'ServiceAccount', name: account, namespace: input.namespace }],
  })
  const { ingress, metricsApi } = settingsOf(input)
  const syncer = syncerAccountOf(input)
  const routing = ingress?.gateway ? 'gateway' : 'ingress'
  const forIngress = [
    binding(
      'RoleBinding',
      { name: `kobe-operator-${routing}`, namespace, labels },
      `kobe-vkobe-${routing}`,
      OPERATOR_NAME,
    ),
    binding('RoleBinding', { name: `kobe-syncer-${routing}`, namespace, labels }, `kobe-vkobe-${routing}`, syncer),
  ]
  const forMetrics = [
    binding('RoleBinding', { name: 'kobe-syncer-metrics', namespace, labels }, 'kobe-vkobe-pod-metrics', syncer),
    binding('ClusterRoleBinding', { name: metricsBindingOf(namespace), labels }, 'kobe-vkobe-node-metrics', syncer),
  ]
  const guarded = { 'pod-security.kubernetes.io/enforce': 'baseline', 'istio-injection': 'disabled' }
  const annotations = { 'linkerd.io/inject': 'disabled' }
  return [
    {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: namespace, labels: { ...labels, ...guarded }, annotations },
    },
    binding('RoleBinding', { name: 'kobe-operator', namespace, labels }, 'kobe-vkobe-guest', OPERATOR_NAME),
    binding('RoleBinding', { name: 'kobe-syncer', namespace, labels }, 'kobe-vkobe-syncer', syncerAccountOf(input)),
    binding('ClusterRoleBinding', { name: namespace, labels }, 'kobe-vkobe-reader', syncerAccountOf(input)),
    ...(ingress ? forIngress : []),
    ...(metricsApi ? forMetrics : []),
  ]
}

export const memberWorkload = (input: VkobeInput): Manifest[] => [
  {
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    metadata: { ...metadataOf(input, 'syncer'), name: syncerAccountOf(input) },
    automountServiceAccountToken: false,
  },
  ...memberPolicy(input),
  syncerConfigMap(input),
  disruptionBudget(input, SERVER_ROLE, minAvailable(input)),
  serverStatefulSet(input),
]

/**
 * Returns `minAvailable` for the member's PodDisruptionBudget. The pod may be evicted, unless the member is leased and
 * the eviction would wipe its data.
 */
export const minAvailable = (input: VkobeInput): number => (input.leased && isEphemeral(input) ? 1 : 0)

export const allManifests = (input: VkobeInput): Manifest[] => [
  ...Object.values(services(input)),
  ...guestAccess(input),
  ...guestIsolation(input),
  ...memberWorkload(input),
]
