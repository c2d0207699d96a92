import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { createObjectStore, type ObjectStore } from '../server/object-store.ts'
import type { RouteDeps } from '../server/route-deps.ts'

export interface ClusterServices extends RouteDeps {
  readonly clusters: ObjectStore<ManagedCluster>
  readonly operations: ObjectStore<NodeOperation>
  close(): void
}

export function createClusterServices(route: RouteDeps): ClusterServices {
  const { deps } = route
  const clusters = createObjectStore({ ...deps, cache: deps.caches.clusters })
  const operations = createObjectStore({ ...deps, cache: deps.caches.operations })
  return {
    ...route,
    clusters,
    operations,
    close() {
      clusters.close()
      operations.close()
    },
  }
}
