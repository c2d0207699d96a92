/** Reads the triggers for a reconcile. Freezes that cannot be read are never treated as absent. */
import type { ConfigMap } from '../../api/builtin/core.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { freezeName, renderFreeze } from '../../core/nodes/state/freeze.ts'
import { isKubeError } from '../../kube/errors.ts'
import { listTriggers } from '../../kube/triggers.ts'
import type { ControllerDeps } from '../deps.ts'

/** A missing permission does not go away by retrying, so it is reported as a freeze that names it. Other errors are thrown. */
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
    // With any other name, an automatically frozen rotation would conclude that its freeze was deleted.
    const name = freezeName(cluster, 'autofreeze')
    const standIn = renderFreeze(cluster, { name, reason })
    return [{ ...standIn, metadata: { ...standIn.metadata, name, uid: '' } }]
  }
}
