/** Renders the objects that Kobe creates for a `capi` member. Cluster API and its providers create all others. The functions are pure. */
import type { Namespace } from '../../api/builtin/core.ts'
import {
  type CapiCluster,
  CLUSTER_NAME_LABEL,
  type ClusterApiVersion,
  type ProviderReference,
} from '../../api/cluster-api.ts'
import type { Draft } from '../../api/resource.ts'
import type { CapiSettings } from '../../api/v1alpha1/backend-capi.ts'
import { Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { sha256Hex } from '../../base/sha256.ts'
import type { MemberTarget } from '../backend.ts'
import { labelsOf, type Manifest, metadataOf, type RenderTarget } from '../parts/render/manifest.ts'

export type CapiTemplate = Pick<MemberTarget, 'backend' | 'cluster'>
type CapiInput = RenderTarget & CapiTemplate

/**
 * The suffix of a Cluster's name. Without it, Cluster API's Secret `<cluster>-kubeconfig` would have the same name as
 * the Secret that Kobe publishes for the member.
 */
const SUFFIX = 'capi'

export const clusterNameOf = (instance: string): string => `${instance}-${SUFFIX}`
export const kubeconfigNameOf = (instance: string): string => `${clusterNameOf(instance)}-kubeconfig`
export const instanceOfKubeconfig = (secret: string): string | undefined =>
  secret.endsWith(kubeconfigNameOf('')) ? secret.slice(0, -kubeconfigNameOf('').length) : undefined

export const hasOwnNamespace = ({ backend }: CapiTemplate): boolean => backend.capi?.namespacePerMember === true

/**
 * Returns the namespace of the member's Cluster. If the member has its own namespace, the name is kept within 63
 * characters and ends in a hash of the member's UID. The hash separates members that have the same name.
 */
export function namespaceOf(input: CapiInput): string {
  const { name, namespace, uid = '' } = input
  if (!hasOwnNamespace(input)) return namespace
  return `kobe-capi-${name.replaceAll('.', '-').slice(0, 44)}-${sha256Hex(uid).slice(0, 8)}`
}

const metadataFor = (input: CapiInput) => ({ ...metadataOf(input, SUFFIX), namespace: namespaceOf(input) })

/**
 * Renders a member's own namespace. Its Pod Security level is `baseline`, because hosted control planes, such as those
 * of vcluster and k0smotron, run pods that `restricted` refuses.
 */
export function renderNamespace(input: CapiInput) {
  const labels = { [Label.poolNamespace]: input.namespace, 'pod-security.kubernetes.io/enforce': 'baseline' }
  return {
    metadata: { name: namespaceOf(input), labels: { ...labelsOf(input), ...labels } },
  } satisfies Draft<Namespace>
}

/**
 * Renders the RoleBinding that gives the operator rights in a member's namespace. Its ClusterRole is defined in
 * deploy/rbac/cluster-api-namespaces.yaml.
 */
export function renderBinding(input: CapiInput) {
  const name = 'kobe-cluster-api-member'
  return {
    metadata: { ...metadataFor(input), name },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name },
    subjects: [{ kind: 'ServiceAccount', name: OPERATOR_NAME, namespace: input.namespace }],
  }
}

export const groupOf = (apiVersion: string): string => apiVersion.split('/')[0] ?? ''

/**
 * Returns the infrastructure object, followed by the control plane object. If both have the same kind, they are merged
 * into one object. A member with a `topology` has neither.
 */
export function renderProviderObjects(input: CapiInput): Manifest[] {
  const { capi = {} } = input.backend
  const { labels, ...identity } = metadataFor(input)
  const metadata = { ...identity, labels: { ...labels, [CLUSTER_NAME_LABEL]: identity.name } }
  const objectOf = (apiVersion: string | undefined, kind: string | undefined, spec: Manifest['spec'] = {}) =>
    apiVersion === undefined || kind === undefined ? undefined : { apiVersion, kind, metadata, spec }
  const infrastructure = objectOf(capi.infrastructureApiVersion, capi.infrastructureKind, capi.infrastructureSpec)
  if (infrastructure === undefined) return []
  const defaults = { version: input.cluster.version, ...replicasOf(input) }
  const spec = { ...defaults, ...capi.controlPlaneSpec }
  const controlPlane = objectOf(capi.controlPlaneApiVersion, capi.controlPlaneKind, spec)
  if (controlPlane === undefined) return [infrastructure]
  const isOne =
    controlPlane.kind === infrastructure.kind && groupOf(controlPlane.apiVersion) === groupOf(infrastructure.apiVersion)
  if (!isOne) return [infrastructure, controlPlane]
  return [{ ...infrastructure, spec: { ...defaults, ...infrastructure.spec, ...capi.controlPlaneSpec } }]
}

/**
 * Returns the `replicas` field only for more than one server. One server is every provider's default, and managed
 * control planes have no such field.
 */
const replicasOf = ({ cluster: { servers } }: CapiTemplate) => (servers > 1 ? { replicas: servers } : undefined)

/**
 * Renders the member's Cluster.
 * IMPORTANT: the Cluster has no owner reference. A foreground deletion of an owner would delete the machines and their
 * network at the same time, which leaves cloud resources behind. The finalizer of the ClusterInstance removes the
 * Cluster instead.
 */
export function renderCluster(input: CapiInput, version: ClusterApiVersion): Draft<CapiCluster> {
  const { capi = {} } = input.backend
  const references = renderProviderObjects(input).map(
    ({ apiVersion, kind, metadata: { name } }): ProviderReference =>
      version === 'v1beta1' ? { apiVersion, kind, name } : { apiGroup: groupOf(apiVersion), kind, name },
  )
  return {
    metadata: metadataFor(input),
    spec: omitUndefined({
      clusterNetwork: capi.clusterNetwork,
      infrastructureRef: references[0],
      controlPlaneRef: capi.controlPlaneKind === undefined ? undefined : references.at(-1),
      topology: capi.topology && renderTopology(input, capi.topology, version),
    }),
  }
}

function renderTopology(
  input: CapiInput,
  topology: NonNullable<CapiSettings['topology']>,
  version: ClusterApiVersion,
): NonNullable<CapiCluster['spec']['topology']> {
  const { class: name, workers = [] } = topology
  // A member with its own namespace must name the pool's namespace, because by default Cluster API looks for the
  // ClusterClass in the Cluster's namespace.
  const namespace = topology.classNamespace ?? (hasOwnNamespace(input) ? input.namespace : undefined)
  const variables = Object.entries(topology.variables ?? {})
    .map(([key, value]) => ({ name: key, value }))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const isOld = version === 'v1beta1'
  return omitUndefined({
    class: isOld ? name : undefined,
    classNamespace: isOld ? namespace : undefined,
    classRef: isOld ? undefined : { name, ...(namespace !== undefined && { namespace }) },
    version: input.cluster.version,
    // These fields are omitted when they are empty, because v1beta2 rejects empty lists and objects.
    controlPlane: replicasOf(input),
    workers: workers.length === 0 ? undefined : { machineDeployments: workers },
    variables: variables.length === 0 ? undefined : variables,
  })
}
