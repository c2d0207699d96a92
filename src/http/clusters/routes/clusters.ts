/** `/v1/clusters`: lists and registers managed clusters. */
import type { FastifyInstance } from 'fastify'
import { BEARER, errorResponses } from '../../server/openapi.ts'
import { FieldValidation } from '../../server/unknown-fields.ts'
import { ClusterList, ClusterView, CREATE_CLUSTER_FIELDS, CreateClusterBody } from '../cluster-schema.ts'
import type { ClusterServices } from '../cluster-services.ts'
import { clusterView } from '../cluster-view.ts'
import { createCluster } from '../create-cluster.ts'
import { visibleClusters } from '../find-cluster.ts'
import { recordChange } from '../record-change.ts'

const LIST_SCHEMA = {
  tags: ['clusters'],
  operationId: 'listClusters',
  summary: 'List the clusters you may see',
  security: BEARER,
  response: { 200: ClusterList, ...errorResponses('unauthorized', 'internal', 'starting') },
}

const CREATE_SCHEMA = {
  tags: ['clusters'],
  operationId: 'createCluster',
  summary: 'Register an existing cluster',
  description:
    'Creates a ManagedCluster. An uploaded kubeconfig is stored in a Secret that the cluster owns, and is never returned. Requires the verb `create`; Secrets, URLs, `inCluster` and most providers also need `create` and `rollout` on `*`.',
  security: BEARER,
  querystring: FieldValidation,
  body: CreateClusterBody,
  response: {
    201: ClusterView,
    ...errorResponses(
      'invalid_json',
      'unauthorized',
      'cluster_forbidden',
      'request_timeout',
      'cluster_exists',
      'too_many_clusters',
      'body_too_large',
      'unsupported_media_type',
      'invalid_request',
      'invalid_kubeconfig',
      'rate_limited',
      'internal',
      'kubernetes_unavailable',
      'starting',
    ),
  },
}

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
      const cluster = await createCluster(services, principal, request.body)
      recordChange(services, request, { ManagedCluster: request.body.name, change: 'create' })
      return reply.status(201).send(clusterView(cluster, principal))
    },
  )
}
