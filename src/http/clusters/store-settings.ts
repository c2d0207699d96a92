/** Writes desired node settings to a ManagedCluster. Each write succeeds only on the resourceVersion that was validated. */
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { MANAGED_CLUSTERS } from '../../api/v1alpha1/resources.ts'
import type { SettingsChanges, SettingsCheck } from '../../core/nodes/state/cluster-insight.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { isKubeError } from '../../kube/errors.ts'
import { fencedPatch } from '../../kube/fenced-patch.ts'
import { ApiError } from '../errors.ts'
import { updateWithRetry } from '../server/update-with-retry.ts'
import type { ClusterServices } from './cluster-services.ts'
import { acceptedGroups, requireStorable } from './refusals.ts'

type Stores = Pick<ClusterServices, 'deps' | 'clusters'>

/** Stores the settings without changing any node. @throws ApiError if the cluster is busy or the settings are refused. */
export async function keepSettings(
  services: Stores & Pick<ClusterServices, 'operations'>,
  cluster: ManagedCluster,
  settings: SettingsChanges,
): Promise<ManagedCluster> {
  return await writeSettings(services, cluster, { settings, rollout: false }, (current) =>
    requireStorable(services, current),
  )
}

/**
 * Writes settings to a cluster, and retries after a conflict. Each attempt first calls `allow`, which throws to refuse
 * the write, and validates the settings against the version of the cluster that it is about to change.
 */
export async function writeSettings(
  services: Stores,
  cluster: ManagedCluster,
  asked: SettingsCheck,
  allow: (current: ManagedCluster) => Promise<void> | void,
): Promise<ManagedCluster> {
  const { deps, clusters } = services
  const latest = await clusters.read(cluster.metadata.name)
  if (latest?.metadata.uid !== cluster.metadata.uid) throw new ApiError('cluster_not_found')
  const tooFast = 'The cluster is changing too fast'
  return updateWithRetry({ read: clusters.read, notFound: 'cluster_not_found', tooFast }, latest, async (current) => {
    await allow(current)
    const nodeGroups = await acceptedGroups(services, current, asked)
    const patch = fencedPatch(current, { spec: { ...current.spec, nodeGroups } })
    if (patch === undefined) return current
    const written = await deps.client.patch(MANAGED_CLUSTERS, refOf(current), patch).catch((error: unknown) => {
      throw isKubeError(error, 'Invalid', 'BadRequest') ? invalid(error.details.causes) : error
    })
    clusters.wrote(written)
    return written
  })
}

function invalid(causes: readonly { message?: string; field?: string }[] = []): ApiError {
  const detail = causes.map(({ field, message }) => `${field ?? ''}: ${message ?? ''}`).join('; ')
  return new ApiError('settings_refused', {
    detail: detail || 'the API server refused the settings',
    field: 'settings',
  })
}
