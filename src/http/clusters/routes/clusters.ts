/** Serves `/v1/clusters`, which lists and registers managed clusters. */
import type { FastifyInstance } from 'fastify'
import { routeSchemas } from '../../server/openapi.ts'
import { FieldValidation } from '../../server/unknown-fields.ts'
import { ClusterList, CREATE_CLUSTER_FIELDS, CreateClusterBody, RegisteredCluster } from '../cluster-schema.ts'
import type { ClusterServices } from '../cluster-services.ts'
import { clusterView } from '../cluster-view.ts'
import { createCluster } from '../create-cluster.ts'
import { visibleClusters } from '../find-cluster.ts'
import { recordChange } from '../record-change.ts'

const collectionRoute = routeSchemas({ tags: ['clusters'] })

const LIST_SCHEMA = collectionRoute('listClusters', {
  summary: 'List the clusters you may see',
  response: { 200: ClusterList },
})

const CREATE_SCHEMA = collectionRoute('createCluster', {
  summary: 'Register an existing cluster',
  description:
    'Creates a ManagedCluster. An uploaded kubeconfig is stored in a Secret that the cluster owns, and is never returned. The caller needs the verb `create`. A request that names a Secret or a URL, or sets `inCluster`, needs `create` and `rollout` on all clusters (`*`). Most providers need these wider permissions too.',
  querystring: FieldValidation,
  body: CreateClusterBody,
  response: { 201: RegisteredCluster },
  errors: [
    'cluster_forbidden',
    'cluster_exists',
    'invalid_kubeconfig',
    'credentials_refused',
    'too_many_clusters',
    'rate_limited',
    'kubernetes_unavailable',
  ],
})

export function clustersRoutes(app: FastifyInstance, services: ClusterServices): void {
  const { sessions } = services
  app.get('/v1/clusters', { schema: LIST_SCHEMA, onRequest: sessions.require }, async (request) => {
    const principal = sessions.principalOf(request)
    return { clusters: visibleClusters(services, principal).map((cluster) => clusterView(cluster, principal)) }
  })
  app.post<{ Body: CreateClusterBody }>(
    '/v1/clusters',
    { schema: CREATE_SCHEMA, config: { knownFields: CREATE_CLUSTER_FIELDS }, onRequest: sessions.requireCounted },
    async (request, reply) => {
      const principal = sessions.principalOf(request)
      const { cluster, warning } = await createCluster(services, principal, request.body)
      recordChange(services, request, { ManagedCluster: request.body.name, change: 'create' })
      return reply.status(201).send({ ...clusterView(cluster, principal), warning })
    },
  )
}
