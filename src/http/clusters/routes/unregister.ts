/** Serves `DELETE /v1/clusters/{name}`, which unregisters a cluster. */
import type { FastifyInstance } from 'fastify'
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import { MANAGED_CLUSTERS } from '../../../api/v1alpha1/resources.ts'
import { refOf } from '../../../kube/client/request-path.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { fenceOf } from '../../../kube/fenced-patch.ts'
import { requireVerbs } from '../../auth/cluster-access.ts'
import { ApiError } from '../../errors.ts'
import { ClusterView } from '../cluster-schema.ts'
import type { ClusterServices } from '../cluster-services.ts'
import { clusterView } from '../cluster-view.ts'
import { visibleCluster } from '../find-cluster.ts'
import { recordChange } from '../record-change.ts'
import { requireFree } from '../refusals.ts'
import { type ClusterParams, clusterRoute } from '../route-schema.ts'

const SCHEMA = clusterRoute('deleteCluster', {
  summary: 'Unregister a cluster',
  description:
    'Deletes the ManagedCluster and the credentials uploaded with it. Kobe removes its own labels, taints and pods from the nodes, and leaves the machines alone. The request is rejected while an operation is in progress on the cluster. The caller needs the verb `destroy`.',
  response: { 200: ClusterView },
  errors: ['cluster_forbidden', 'cluster_busy', 'conflict_retryable'],
})

export function unregisterRoute(app: FastifyInstance, services: ClusterServices): void {
  const { sessions } = services
  app.delete<{ Params: ClusterParams }>(
    '/v1/clusters/:name',
    { schema: SCHEMA, onRequest: sessions.requireCounted },
    async (request) => {
      const { name } = request.params
      const principal = sessions.principalOf(request)
      await visibleCluster(services, principal, name)
      requireVerbs(principal, name, 'destroy')
      const cluster = await unregister(services, name)
      recordChange(services, request, { ManagedCluster: name, change: 'delete' })
      return clusterView(cluster, principal)
    },
  )
}

/**
 * Deletes a ManagedCluster unless an operation has locked it. The deletion has a UID and resourceVersion precondition.
 * Without it, an operation could start between the check and the deletion, and would never uncordon its nodes.
 */
async function unregister({ deps, clusters, operations }: ClusterServices, name: string): Promise<ManagedCluster> {
  const cluster = await clusters.read(name)
  if (cluster === undefined) throw new ApiError('cluster_not_found', { field: 'name' })
  requireFree({ operations }, cluster)
  try {
    await deps.client.delete(MANAGED_CLUSTERS, refOf(cluster), fenceOf(cluster))
  } catch (error) {
    if (isKubeError(error, 'Conflict'))
      throw new ApiError('conflict_retryable', { error: 'The cluster has just changed', detail: 'Retry the request' })
    if (!isKubeError(error, 'NotFound')) throw error
  }
  return cluster
}
