/** Finds the settings that the schema accepts but the `capi` backend refuses or ignores. */
import type { MemberTarget, UnsupportedSetting } from '../backend.ts'
import { type CapiTemplate, clusterNameOf, groupOf } from './render.ts'

/** The maximum length of a Cluster's name, which Cluster API uses as a label value. */
const MAX_NAME_LENGTH = 63
/**
 * The only API groups in which Kobe creates provider objects. If any group were allowed, the author of a pool could
 * create objects such as an AccessPolicy with the operator's rights.
 */
const PROVIDER_GROUPS = ['infrastructure.cluster.x-k8s.io', 'controlplane.cluster.x-k8s.io']

export function unsupportedSettings({ name, backend }: Pick<MemberTarget, 'name' | 'backend'>): UnsupportedSetting[] {
  const { capi } = backend
  if (capi === undefined) return [{ path: 'spec.backend.capi', what: 'a cluster without settings' }]
  const excess = clusterNameOf(name).length - MAX_NAME_LENGTH
  const groups = (['infrastructureApiVersion', 'controlPlaneApiVersion'] as const).flatMap((field) => {
    const apiVersion = capi[field]
    if (apiVersion === undefined || isProviderApi(apiVersion)) return []
    const what = `objects of ${apiVersion}, only of ${PROVIDER_GROUPS.map((group) => `${group}/<version>`).join(' and ')}`
    return { path: `spec.backend.capi.${field}`, what }
  })
  return excess > 0 ? [{ path: 'metadata.name', what: `a name this long; it must be ${excess} shorter` }] : groups
}

/** The kinds whose providers run a cluster's pods in the namespace of its Cluster. */
const KINDS_WITH_PODS = ['VCluster', 'K0smotronControlPlane']

/**
 * Returns the settings for which a pool creates no member. Unlike `unsupportedSettings`, they include one that does not
 * keep an existing member from being served and destroyed.
 */
export function unsupportedInPool(target: Pick<MemberTarget, 'name' | 'backend'>): UnsupportedSetting[] {
  const { infrastructureKind, controlPlaneKind, namespacePerMember } = target.backend.capi ?? {}
  const kind = KINDS_WITH_PODS.find((one) => one === infrastructureKind || one === controlPlaneKind)
  if (kind === undefined || namespacePerMember !== undefined) return unsupportedSettings(target)
  const what = `a ${kind} whose pods could read Kobe's Secrets; set namespacePerMember to true, or to false to accept that`
  return [...unsupportedSettings(target), { path: 'spec.backend.capi', what }]
}

const isProviderApi = (apiVersion: string): boolean =>
  PROVIDER_GROUPS.includes(groupOf(apiVersion)) && /^[^/]+\/[a-z0-9]+$/.test(apiVersion)

export function ignoredSettings(template: CapiTemplate & Pick<MemberTarget, 'resources'>): string[] {
  const { capi, datastore } = template.backend
  const { version: _version, servers, serverArgs, ...others } = template.cluster
  const hasControlPlane = (capi?.topology ?? capi?.controlPlaneKind) !== undefined
  const paths = [
    servers > 1 && !hasControlPlane && 'cluster.servers',
    serverArgs.length > 0 && 'cluster.serverArgs',
    ...Object.entries(others).map(([key, value]) => value && `cluster.${key}`),
    template.resources && 'resources',
    datastore && 'backend.datastore',
  ].flatMap((path) => (path ? `spec.${path}` : []))
  return paths.length === 0 ? [] : [`backend capi ignores ${paths.join(', ')}; use spec.backend.capi instead`]
}
