/** Finds the settings that the schema accepts but the `k3s` backend refuses or ignores. */
import { K3S_DEFAULTS } from '../../api/v1alpha1/backend-k3s.ts'
import { plural } from '../../base/plural.ts'
import type { MemberTarget, UnsupportedSetting } from '../backend.ts'
import { ignoredForPods, unsupportedForPods } from '../parts/pods/unsupported.ts'
import { disablesPodCgroups, isUpstreamImage } from './render/input.ts'

type Template = Pick<MemberTarget, 'backend' | 'cluster'>

export function unsupportedSettings(
  template: Pick<MemberTarget, 'name' | 'backend' | 'cluster'>,
): UnsupportedSetting[] {
  const { servers } = template.cluster
  const settings = unsupportedForPods(template)
  if (servers > 1 && template.backend.datastore === undefined) {
    settings.push({ path: 'spec.cluster.servers', what: `${servers} servers without spec.backend.datastore` })
  }
  return [...settings, ...minorVersion(template), ...tooManyNodes(template), ...loginsInMirrors(template)]
}

function minorVersion(template: Template): UnsupportedSetting[] {
  const { version } = template.cluster
  if (!isUpstreamImage(template) || !/^v?\d+\.\d+$/.test(version)) return []
  return [{ path: 'spec.cluster.version', what: `version ${version}, only a release such as v1.34.3+k3s1` }]
}

/**
 * Refuses a `clusterCidr` that is too small for the number of nodes. The controller manager gives each node a /24,
 * unless the pool's `serverArgs` change that.
 */
function tooManyNodes({ backend, cluster: { servers, agents = 0, serverArgs } }: Template): UnsupportedSetting[] {
  const range = backend.k3s?.clusterCidr ?? K3S_DEFAULTS.clusterCidr
  const room = Math.floor(2 ** (24 - Number(range.split('/')[1])))
  const nodes = agents + (serverArgs.includes('--disable-agent') ? 0 : servers)
  if (nodes <= room || serverArgs.some((arg) => /node-cidr-mask-size|allocate-node-cidrs/.test(arg))) return []
  const what = `${plural(nodes, 'node')} in ${range}, which has a /24 for ${room}`
  return [{ path: 'spec.backend.k3s.clusterCidr', what }]
}

/** Refuses mirror URLs that contain a login, because the URL would be copied into a ConfigMap and shown with the pool. */
const loginsInMirrors = ({ cluster }: Template): UnsupportedSetting[] =>
  Object.entries(cluster.registryMirrors ?? {})
    .filter(([, urls]) => urls.some((url) => /^(\w+:\/\/)?[^/]*@/.test(url)))
    .map(([registry]) => ({
      path: 'spec.cluster.registryMirrors',
      what: `a login in the URL of a mirror for ${registry}, only in a Secret of spec.backend.k3s.registries`,
    }))

export function ignoredSettings(template: Template): string[] {
  const ignored = template.backend.datastore?.goldenTemplates
    ? ['spec.backend.datastore.goldenTemplates has no effect: every database starts empty']
    : []
  if (disablesPodCgroups(template)) {
    ignored.push(
      "--kubelet-arg=cgroups-per-qos=false in spec.cluster.serverArgs has no effect: it would let pods run outside of the member's limits, so remove it",
    )
  }
  return [...ignored, ...ignoredForPods(template)]
}
