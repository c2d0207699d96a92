/** Finds the Kubernetes version that a pool asks for. */

import { VKOBE_DEFAULTS } from './backend-vkobe.ts'
import type { Backend, ClusterTemplate } from './cluster-pool.ts'
import { runsUpstream } from './runs-containers.ts'

/**
 * Returns a vkobe pool's version and the path of the field that sets it. A `vkobe.version` with the default value
 * counts as unset, because an earlier CRD filled that default into stored pools.
 */
export function vkobeVersionOf({ vkobe }: Backend, cluster: ClusterTemplate): { path: string; version: string } {
  return vkobe?.version === undefined || vkobe.version === VKOBE_DEFAULTS.version
    ? { path: 'spec.cluster.version', version: cluster.version }
    : { path: 'spec.backend.vkobe.version', version: vkobe.version }
}

/** Returns the pool's version if Kobe itself runs the programs of that Kubernetes release. */
export function upstreamVersionOf(backend: Backend, cluster: ClusterTemplate): string | undefined {
  if (runsUpstream(backend)) return cluster.version
  const isUpstreamVkobe = backend.type === 'vkobe' && backend.vkobe?.controlPlane !== 'embedded'
  return isUpstreamVkobe ? vkobeVersionOf(backend, cluster).version : undefined
}
