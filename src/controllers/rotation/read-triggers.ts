/** Reads the trigger ConfigMaps, which request a rotation or a freeze. If they cannot be read, the cluster is never treated as unfrozen. */
import type { ConfigMap } from '../../api/builtin/core.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { listTriggers } from '../../kube/triggers.ts'
import type { ControllerDeps } from '../deps.ts'

/** Returns the trigger ConfigMaps. With `fresh`, they are listed from the API server. */
export async function readTriggers(
  { caches, client }: ControllerDeps,
  cluster: ManagedCluster,
  { fresh = false }: { readonly fresh?: boolean } = {},
): Promise<readonly ConfigMap[]> {
  if (!fresh && caches.triggers.hasSynced()) return caches.triggers.list()
  return await listTriggers(client, cluster)
}
