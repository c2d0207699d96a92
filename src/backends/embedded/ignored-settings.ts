/** Settings that the schema accepts and the embedded backend refuses or ignores. */

import { quantityOf } from '../../api/quantity.ts'
import { runsContainers } from '../../api/v1alpha1/runs-containers.ts'
import { checkLabelValue, checkQualifiedName } from '../../control-plane/index.ts'
import type { MemberTarget, UnsupportedSetting } from '../backend.ts'
import { EMBEDDED_VERSION, gitVersion, versionNotice } from './git-version.ts'

export function unsupportedSettings({
  cluster: { version },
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
  if (gitVersion(version) !== undefined) return settings
  const what = `version ${JSON.stringify(version)}, which is not a Kubernetes version such as ${EMBEDDED_VERSION}`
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
  if (!runsContainers(backend)) return []
  const { isolation, nodes = 1, unservedWebhooks } = backend.embedded ?? {}
  const simulated = 'a setting of the simulation together with containers'
  const refused = {
    workloads: !isAllowed && 'containers unless Kobe is started with --containers',
    isolation: isolation === 'shared' && 'containers in a shared process',
    nodes: nodes > 1 && 'containers on more than one node',
    ...Object.fromEntries(OF_SIMULATION.map((name) => [name, backend.embedded?.[name] && simulated])),
    unservedWebhooks: unservedWebhooks === 'skip' && simulated,
  }
  return Object.entries(refused).flatMap(([name, what]) =>
    what ? { path: `spec.backend.embedded.${name}`, what } : [],
  )
}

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
  })
    .filter(([, value]) => (Array.isArray(value) ? value.length > 0 : Boolean(value)))
    .map(([key]) => `spec.cluster.${key}`)
  if (resources !== undefined) paths.push('spec.resources')
  const ignored =
    paths.length === 0 ? [] : [`backend embedded ignores ${paths.join(', ')}; remove or choose another backend`]
  const notice = versionNotice(version)
  return notice === undefined ? ignored : [...ignored, notice]
}
