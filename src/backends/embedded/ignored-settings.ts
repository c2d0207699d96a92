/** Finds the settings that the schema accepts but the `embedded` backend refuses or ignores. */

import { KUBERNETES_FORMS, MAX_REAL_NODES, untestedNotice } from '../../api/kubernetes-versions.ts'
import { quantityOf } from '../../api/quantity.ts'
import { runsContainers, runsUpstream } from '../../api/v1alpha1/runs-containers.ts'
import { checkLabelValue, checkQualifiedName } from '../../embedded-kubernetes/control-plane/index.ts'
import type { MemberTarget, UnsupportedSetting } from '../backend.ts'
import { EMBEDDED_VERSION, versionNotice } from './git-version.ts'
import { serverArgsOf, versionOf } from './member-settings.ts'

export function unsupportedSettings({
  cluster,
  backend,
}: Pick<MemberTarget, 'cluster'> & Partial<Pick<MemberTarget, 'backend'>>): UnsupportedSetting[] {
  const amounts = Object.entries(backend?.embedded?.nodeResources ?? {})
    .filter(([, amount]) => !(quantityOf(String(amount)) > 0))
    .map(([name, amount]) => ({
      path: `spec.backend.embedded.nodeResources.${name}`,
      what: `${JSON.stringify(amount)}, which is not a positive quantity such as 4 or 16Gi`,
    }))
  const { failOnReferences, strict, nodeLabels = {} } = backend?.embedded ?? {}
  const labels = Object.entries(nodeLabels)
    .filter(([key, value]) => [...checkQualifiedName(key), ...checkLabelValue(value)].length > 0)
    .map((pair) => ({
      path: 'spec.backend.embedded.nodeLabels',
      what: `${JSON.stringify(pair.join('='))}, which is not a valid label`,
    }))
  const settings = [
    ...amounts,
    ...labels,
    ...(failOnReferences && !strict
      ? [{ path: 'spec.backend.embedded.failOnReferences', what: 'checking references without strict mode' }]
      : []),
  ]
  if (versionOf(backend, cluster) !== undefined) return settings
  const forms = runsUpstream(backend) ? KUBERNETES_FORMS : `a Kubernetes version such as ${EMBEDDED_VERSION}`
  const what = `version ${JSON.stringify(cluster.version)}, which is not ${forms}`
  return [{ path: 'spec.cluster.version', what }, ...settings]
}

const OF_SIMULATION = [
  'nodeResources',
  'nodeLabels',
  'strict',
  'assumePresent',
  'assumeReady',
  'declaredOnly',
  'failOnReferences',
] as const

export const NOT_ALLOWED = 'this Kobe was not started with `kobe up --containers`'

export function unsupportedWithContainers(backend: MemberTarget['backend'], isAllowed: boolean): UnsupportedSetting[] {
  const { isolation, nodes = 1, unservedWebhooks, controlPlane, networkPolicies } = backend.embedded ?? {}
  const isUpstream = controlPlane === 'upstream'
  if (!runsContainers(backend))
    return refusals({
      controlPlane: isUpstream && 'upstream without workloads: containers',
      networkPolicies: networkPolicies === 'enforce' && 'enforcing NetworkPolicies without workloads: containers',
    })
  const simulated = 'a setting of the simulation together with containers'
  return refusals({
    workloads: !isAllowed && 'containers unless Kobe is started with --containers',
    isolation: isolation === 'shared' && 'containers in a shared process',
    nodes: isUpstream
      ? nodes > MAX_REAL_NODES && `containers on more than ${MAX_REAL_NODES} nodes`
      : nodes > 1 && 'containers on more than one node without controlPlane: upstream',
    ...Object.fromEntries(OF_SIMULATION.map((name) => [name, backend.embedded?.[name] && simulated])),
    unservedWebhooks: unservedWebhooks === 'skip' && simulated,
  })
}

/** Turns the fields of `spec.backend.embedded` that have a text into unsupported settings. */
const refusals = (fields: Readonly<Record<string, string | false>>): UnsupportedSetting[] =>
  Object.entries(fields).flatMap(([name, what]) => (what ? { path: `spec.backend.embedded.${name}`, what } : []))

export function ignoredSettings({
  backend,
  cluster,
  resources,
}: Pick<MemberTarget, 'backend' | 'cluster' | 'resources'>): string[] {
  const { version, servers, ...rest } = cluster
  const paths = Object.entries({
    servers: servers > 1,
    ...rest,
    ...(runsContainers(backend) && { registryMirrors: undefined }),
    ...(runsUpstream(backend) && { serverArgs: undefined }),
  })
    .filter(([, value]) => (Array.isArray(value) ? value.length > 0 : Boolean(value)))
    .map(([key]) => `spec.cluster.${key}`)
  if (resources !== undefined) paths.push('spec.resources')
  const ignored =
    paths.length === 0 ? [] : [`backend embedded ignores ${paths.join(', ')}; remove or choose another backend`]
  const notice = runsUpstream(backend) ? untestedNotice(version) : versionNotice(version)
  return ignored.concat(serverArgsOf(backend, cluster)?.ignored ?? [], notice ?? [])
}
