/** Writes desired settings to a ManagedCluster. Each write is conditional on the version that was validated. */
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { MANAGED_CLUSTERS } from '../../api/v1alpha1/resources.ts'
import type { SettingsChanges, SettingsCheck } from '../../core/nodes/preview/cluster-insight.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { isKubeError } from '../../kube/errors.ts'
import { fencedPatch } from '../../kube/fenced-patch.ts'
import { ApiError } from '../errors.ts'
import type { ClusterServices } from './cluster-services.ts'
import { acceptedGroups, requireStorable } from './refusals.ts'

type Stores = Pick<ClusterServices, 'deps' | 'clusters'>

const ATTEMPTS = 8

/** Stores the settings without changing any node. @throws ApiError */
export async function keepSettings(
  services: Stores,
  cluster: ManagedCluster,
  settings: SettingsChanges,
): Promise<ManagedCluster> {
  return await writeSettings(services, cluster, { settings, rollout: false }, requireStorable)
}

/** Before each attempt, validates the settings and calls `allow` (which throws to reject) on the version being written. */
export async function writeSettings(
  services: Stores,
  cluster: ManagedCluster,
  asked: SettingsCheck,
  allow: (current: ManagedCluster) => Promise<void> | void,
): Promise<ManagedCluster> {
  const { name, uid } = cluster.metadata
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    const current = await services.clusters.read(name)
    // A different UID means the cluster was recreated.
    if (current === undefined || current.metadata.uid !== uid) throw new ApiError('cluster_not_found')
    await allow(current)
    const written = await tryWrite(services, current, await acceptedGroups(services, current, asked))
    if (written !== undefined) return written
  }
  throw new ApiError('conflict_retryable', {
    error: 'The cluster is changing too fast',
    detail: `${ATTEMPTS} attempts conflicted with other writers; retry the request`,
  })
}

/** Undefined on a write conflict. */
async function tryWrite(
  { deps, clusters }: Stores,
  current: ManagedCluster,
  nodeGroups: ManagedCluster['spec']['nodeGroups'],
): Promise<ManagedCluster | undefined> {
  const patch = fencedPatch(current, { spec: { ...current.spec, nodeGroups } })
  if (patch === undefined) return current
  try {
    const written = await deps.client.patch(MANAGED_CLUSTERS, refOf(current), patch)
    clusters.wrote(written)
    return written
  } catch (error) {
    if (isKubeError(error, 'Conflict')) return undefined
    if (isKubeError(error, 'Invalid', 'BadRequest')) throw invalid(error.details.causes)
    throw error
  }
}

function invalid(causes: readonly { message?: string; field?: string }[] = []): ApiError {
  const detail = causes.map(({ field, message }) => `${field ?? ''}: ${message ?? ''}`).join('; ')
  return new ApiError('settings_refused', {
    detail: detail || 'the API server refused the settings',
    field: 'settings',
  })
}
