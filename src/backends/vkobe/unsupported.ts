/** Finds the settings that the schema accepts but the `vkobe` backend refuses or ignores. */

import { DEFAULT_CONTROLLERS, VKOBE_DEFAULTS } from '../../api/v1alpha1/backend-vkobe.ts'
import { vkobeVersionOf } from '../../api/v1alpha1/member-version.ts'
import type { MemberTarget, UnsupportedSetting } from '../backend.ts'
import { EMBEDDED_VERSION } from '../embedded/git-version.ts'
import { ignoredForPods, unsupportedForPods } from '../parts/pods/unsupported.ts'
import { usesClaim } from '../parts/render/claim.ts'
import { isEmbedded, METRICS_API_PORT, PORTS, settingsOf, usesStore } from './render/input.ts'
import { RELEASES, releaseOf } from './versions.ts'

type Template = Pick<MemberTarget, 'backend' | 'cluster'>

export function unsupportedSettings(
  template: Pick<MemberTarget, 'name' | 'backend' | 'cluster'>,
): UnsupportedSetting[] {
  const { backend, cluster } = template
  const settings = [...unsupportedForPods(template), ...(isEmbedded(template) ? ofEmbedded : ofUpstream)(template)]
  if (cluster.servers > 1) settings.push({ path: 'spec.cluster.servers', what: 'more than one server' })
  if (backend.datastore !== undefined) settings.push({ path: 'spec.backend.datastore', what: 'a PostgreSQL datastore' })
  if (usesStore(template) && usesClaim(template))
    settings.push({ path: 'spec.cluster.persistence', what: 'a volume for data that a KobeStore keeps' })
  return [...settings, ...ofIngress(template), ...portsInUse(template)]
}

function ofIngress(template: Template): UnsupportedSetting[] {
  const { ingress, networkPolicy } = settingsOf(template)
  if (ingress === undefined) return []
  if ((ingress.className === undefined) === (ingress.gateway === undefined))
    return [{ path: 'spec.backend.vkobe.ingress', what: 'a URL until exactly one of className and gateway is set' }]
  if (ingress.allowFrom?.length || !networkPolicy) return []
  const what = "a URL until allowFrom names the ingress controller, which the guest's network policy would block"
  return [{ path: 'spec.backend.vkobe.ingress.allowFrom', what }]
}

function portsInUse(template: Template): UnsupportedSetting[] {
  const settings: UnsupportedSetting[] = []
  const taken = new Set<number>(Object.values(PORTS))
  if (settingsOf(template).metricsApi) taken.add(METRICS_API_PORT)
  for (const field of ['proxyPort', 'metricsPort'] as const) {
    const port = settingsOf(template)[field]
    if (taken.has(port))
      settings.push({ path: `spec.backend.vkobe.${field}`, what: `port ${port}, which is in use in its pod` })
    taken.add(port)
  }
  return settings
}

function ofUpstream({ backend, cluster }: Template): UnsupportedSetting[] {
  const { path, version } = vkobeVersionOf(backend, cluster)
  if (releaseOf(version) !== undefined) return []
  const minors = Object.keys(RELEASES)
  return [{ path, what: `version ${version}, only ${minors.join(', ')} or a patch release from v${minors[0]}.0 on` }]
}

function ofEmbedded(template: Template): UnsupportedSetting[] {
  const { path, version } = vkobeVersionOf(template.backend, template.cluster)
  const { kcm } = settingsOf(template)
  const minor = EMBEDDED_VERSION.replace(/^v|\.\d+$/g, '')
  const refused: [boolean, string, string][] = [
    [
      releaseOf(version)?.kubernetes !== EMBEDDED_VERSION,
      path,
      `version ${version}, only ${minor} or ${EMBEDDED_VERSION},`,
    ],
    [usesStore(template), 'spec.backend.vkobe.dataStoreRef', 'a KobeStore, only a file of its own,'],
    [template.cluster.serverArgs.length > 0, 'spec.cluster.serverArgs', 'flags of kube-apiserver'],
    [
      kcm !== undefined && kcm.controllers.join() !== DEFAULT_CONTROLLERS.join(),
      'spec.backend.vkobe.kcm.controllers',
      'a choice of controllers',
    ],
  ]
  return refused.flatMap(([isSet, path, what]) =>
    isSet ? { path, what: `${what} with the embedded control plane` } : [],
  )
}

export function ignoredSettings(template: Template): string[] {
  const { agents, taints, registryMirrors } = template.cluster
  const { syncers, storeLimit, imageRepository } = settingsOf(template)
  const ofNodes = Object.entries({ agents, taints: taints?.length, registryMirrors }).filter(([, value]) => value)
  const ignored = ofNodes.map(([field]) => `spec.cluster.${field} has no effect: pods run on the nodes of the host`)
  if (syncers.join() !== VKOBE_DEFAULTS.syncers.join())
    ignored.push('spec.backend.vkobe.syncers has no effect: the same kinds are always copied')
  if (usesStore(template) && storeLimit !== VKOBE_DEFAULTS.storeLimit)
    ignored.push('spec.backend.vkobe.storeLimit has no effect: a KobeStore has one quota for all its members')
  if (isEmbedded(template) && imageRepository !== VKOBE_DEFAULTS.imageRepository)
    ignored.push(
      "spec.backend.vkobe.imageRepository has no effect: the embedded control plane is in the syncer's image",
    )
  return [...ignored, ...ignoredVersion(template), ...ignoredForPods(template)]
}

function ignoredVersion({ backend, cluster }: Template): string[] {
  const { version } = VKOBE_DEFAULTS
  if (backend.vkobe?.version !== version || releaseOf(cluster.version)?.kubernetes.startsWith(`v${version}.`)) return []
  return [
    `spec.backend.vkobe.version "${version}" has no effect: members run ${cluster.version}. Remove it, or write "v${version}"`,
  ]
}
