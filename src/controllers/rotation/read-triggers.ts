/** Reads the trigger ConfigMaps, which request a rotation or a freeze. If they cannot be read, the cluster is never treated as unfrozen. */
import type { ConfigMap } from '../../api/builtin/core.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { freezeName, renderFreeze } from '../../core/nodes/state/freeze.ts'
import { isKubeError } from '../../kube/errors.ts'
import { listTriggers } from '../../kube/triggers.ts'
import type { ControllerDeps } from '../deps.ts'

/**
 * Returns the trigger ConfigMaps. If the operator may not list them, it returns a synthetic freeze that names the
 * missing permission, because retrying would not help. Other errors are thrown.
 */
export async function readTriggers(
  { caches, client }: ControllerDeps,
  cluster: ManagedCluster,
  { fresh = false }: { readonly fresh?: boolean } = {},
): Promise<readonly ConfigMap[]> {
  if (!fresh && caches.triggers.hasSynced()) return caches.triggers.list()
  try {
    return await listTriggers(client, cluster)
  } catch (error) {
    if (!isKubeError(error, 'Forbidden')) throw error
    const reason = `freezes cannot be read: the operator needs list and watch on configmaps in namespace ${cluster.metadata.namespace}; apply deploy/rbac or upgrade the chart`
    // The synthetic freeze has the name of the automatic freeze. With any other name, a rotation that Kobe has frozen
    // would conclude that its freeze was deleted.
    const name = freezeName(cluster, 'autofreeze')
    const standIn = renderFreeze(cluster, { name, reason })
    return [{ ...standIn, metadata: { ...standIn.metadata, name, uid: '' } }]
  }
}
