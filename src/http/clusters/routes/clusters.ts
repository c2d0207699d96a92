/** `/v1/clusters`: lists and registers managed clusters. */
import type { FastifyInstance } from 'fastify'
import { requireProviderAccess, requireVerbs } from '../../auth/cluster-access.ts'
import { BEARER, errorResponses } from '../../server/openapi.ts'
import { FieldValidation } from '../../server/unknown-fields.ts'
import { ClusterList, ClusterView, CreateClusterBody } from '../cluster-schema.ts'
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
    'Creates a ManagedCluster. An uploaded kubeconfig is stored in a Secret that the cluster owns, and is never returned. Requires the verb `create`.',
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
  app.get('/v1/clusters', { schema: LIST_SCHEMA, onRequest: sessions.require }, async (request) => ({
    clusters: visibleClusters(services, sessions.principalOf(request)).map(clusterView),
  }))
  app.post<{ Body: CreateClusterBody }>(
    '/v1/clusters',
    { schema: CREATE_SCHEMA, onRequest: sessions.requireCounted },
    async (request, reply) => {
      const principal = sessions.principalOf(request)
      requireVerbs(principal, request.body.name, 'create')
      requireProviderAccess(principal, request.body.provider.type, request.body.kubeconfig !== undefined)
      const cluster = await createCluster(services, request.body)
      recordChange(services, request, { ManagedCluster: request.body.name, change: 'create' })
      return reply.status(201).send(clusterView(cluster))
    },
  )
}
