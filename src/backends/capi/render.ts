/** The objects that Kobe creates for a member. Cluster API and its providers create all others. Pure. */
import {
  type CapiCluster,
  CLUSTER_NAME_LABEL,
  type ClusterApiVersion,
  type ProviderReference,
} from '../../api/cluster-api.ts'
import type { Draft } from '../../api/resource.ts'
import type { CapiSettings } from '../../api/v1alpha1/backend-capi.ts'
import { type Manifest, metadataOf, type RenderTarget } from '../../backend-parts/render/manifest.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { MemberTarget } from '../backend.ts'

export type CapiTemplate = Pick<MemberTarget, 'backend' | 'cluster'>
type CapiInput = RenderTarget & CapiTemplate

/** Under the instance's own name, Cluster API's Secret `<cluster>-kubeconfig` would be the one that Kobe publishes. */
const SUFFIX = 'capi'

export const clusterNameOf = (instance: string): string => `${instance}-${SUFFIX}`
export const kubeconfigNameOf = (instance: string): string => `${clusterNameOf(instance)}-kubeconfig`
export const instanceOfKubeconfig = (secret: string): string | undefined =>
  secret.endsWith(kubeconfigNameOf('')) ? secret.slice(0, -kubeconfigNameOf('').length) : undefined

export const groupOf = (apiVersion: string): string => apiVersion.split('/')[0] ?? ''

/** Returns the infrastructure object and then the control plane object. They may be one object, and a topology has neither. */
export function renderProviderObjects(input: CapiInput): Manifest[] {
  const { capi = {} } = input.backend
  const { labels, ...identity } = metadataOf(input, SUFFIX)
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

/** One server is every provider's default, and managed control planes have no such field. */
const replicasOf = ({ cluster: { servers } }: CapiTemplate) => (servers > 1 ? { replicas: servers } : undefined)

/**
 * IMPORTANT: the Cluster has no owner. A foreground deletion of an owner would delete the machines and their network at the same time,
 * which leaves cloud resources behind. The finalizer of the instance removes the Cluster instead.
 */
export function renderCluster(input: CapiInput, version: ClusterApiVersion): Draft<CapiCluster> {
  const { capi = {} } = input.backend
  const references = renderProviderObjects(input).map(
    ({ apiVersion, kind, metadata: { name } }): ProviderReference =>
      version === 'v1beta1' ? { apiVersion, kind, name } : { apiGroup: groupOf(apiVersion), kind, name },
  )
  return {
    metadata: metadataOf(input, SUFFIX),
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
  const { class: name, classNamespace: namespace, workers = [] } = topology
  const variables = Object.entries(topology.variables ?? {})
    .map(([key, value]) => ({ name: key, value }))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const isOld = version === 'v1beta1'
  return omitUndefined({
    class: isOld ? name : undefined,
    classNamespace: isOld ? namespace : undefined,
    classRef: isOld ? undefined : { name, ...(namespace !== undefined && { namespace }) },
    version: input.cluster.version,
    // v1beta2 rejects empty lists and objects.
    controlPlane: replicasOf(input),
    workers: workers.length === 0 ? undefined : { machineDeployments: workers },
    variables: variables.length === 0 ? undefined : variables,
  })
}
