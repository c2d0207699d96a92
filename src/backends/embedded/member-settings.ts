/**
 * Derives an embedded member's settings from its pool's spec. Most optional settings are left undefined at their
 * defaults, so that they do not change the spec hash.
 */

import { exactKubernetes } from '../../api/kubernetes-versions.ts'
import type { Backend as BackendSpec, ClusterTemplate } from '../../api/v1alpha1/cluster-pool.ts'
import { runsContainers, runsUpstream } from '../../api/v1alpha1/runs-containers.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { type SortedArgs, sortServerArgs } from './containers/server-args.ts'
import { gitVersion } from './git-version.ts'
import type { Isolation, NodeSettings, SimulationSettings, Storage } from './records/member-record.ts'

export function settings(spec: BackendSpec): { readonly isolation: Isolation; readonly storage: Storage } {
  const isolation = runsContainers(spec) ? 'container' : (spec.embedded?.isolation ?? 'process')
  return { isolation, storage: spec.embedded?.storage ?? 'sqlite' }
}

export const strictOwners = ({ embedded }: BackendSpec): true | undefined =>
  embedded?.ownerPermissions === 'enforce' || undefined

export function simulationOf({ embedded }: BackendSpec): SimulationSettings | undefined {
  if (embedded === undefined) return undefined
  const given: SimulationSettings = omitUndefined({
    strict: embedded.strict || undefined,
    assumePresent: embedded.assumePresent?.length ? embedded.assumePresent : undefined,
    assumeReady: embedded.assumeReady?.length ? embedded.assumeReady : undefined,
    declaredOnly: embedded.declaredOnly || undefined,
    failOnReferences: embedded.failOnReferences || undefined,
    unservedWebhooks: embedded.strict && embedded.unservedWebhooks === 'skip' ? 'skip' : undefined,
    nodeLabels: sortedTexts(embedded.nodeLabels),
    nodeResources: sortedTexts(embedded.nodeResources),
  })
  return Object.keys(given).length > 0 ? given : undefined
}

function sortedTexts(map: Readonly<Record<string, unknown>> = {}): Record<string, string> | undefined {
  const entries = Object.entries(map).map(([name, value]) => [name, String(value)])
  return entries.length > 0 ? Object.fromEntries(entries.sort()) : undefined
}

export const ignoresPolicies = (spec: BackendSpec): true | undefined =>
  (runsContainers(spec) && spec.embedded?.networkPolicies === 'ignore') || undefined

export const strictWebhooks = ({ embedded }: BackendSpec): true | undefined =>
  embedded?.unservedWebhooks === 'fail' || undefined

/** Returns the member's full Kubernetes version, or undefined if the pool's version is invalid. */
export const versionOf = (spec: BackendSpec | undefined, { version }: ClusterTemplate): string | undefined =>
  runsUpstream(spec) ? exactKubernetes(version) : gitVersion(version)

export const upstreamOf = (spec: BackendSpec): NodeSettings['upstream'] =>
  runsUpstream(spec) ? { workers: (spec.embedded?.nodes ?? 1) - 1 } : undefined

/**
 * Returns the pool's `serverArgs`, split into passed and ignored ones. Returns undefined unless the member runs the
 * upstream control plane in a valid version.
 */
export function serverArgsOf(spec: BackendSpec, cluster: ClusterTemplate): SortedArgs | undefined {
  const version = runsUpstream(spec) ? versionOf(spec, cluster) : undefined
  return version === undefined ? undefined : sortServerArgs(cluster.serverArgs, version)
}
