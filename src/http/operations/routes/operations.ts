/** Serves `/v1/operations`, which creates and lists node operations. */

import { type Static, Type } from '@sinclair/typebox'
import type { FastifyInstance } from 'fastify'
import { optional, text } from '../../../api/field.ts'
import { startAsCaller } from '../../clusters/caller-actions.ts'
import type { ClusterServices } from '../../clusters/cluster-services.ts'
import { visibleOperations } from '../../clusters/find-cluster.ts'
import { routeSchemas } from '../../server/openapi.ts'
import { IdempotencyHeaders } from '../../server/schema.ts'
import { FieldValidation } from '../../server/unknown-fields.ts'
import { parseOperationRequest } from '../operation-request.ts'
import { CreateOperationBody, OperationList, OperationView } from '../operation-schema.ts'
import { operationView } from '../operation-view.ts'

const ListQuery = Type.Object({
  cluster: optional(text('Only operations on this cluster.')),
  limit: optional(text('Maximum number of results; default 50.', { pattern: '^[1-9][0-9]{0,3}$' })),
})

const DEFAULT_LIMIT = 50

const collectionRoute = routeSchemas({ tags: ['operations'] })

const LIST_SCHEMA = collectionRoute('listOperations', {
  summary: 'List operations on the clusters you may see',
  description: 'For each cluster, Kobe keeps the last ten operations that ended and the last ten that were refused.',
  querystring: ListQuery,
  response: { 200: OperationList },
  errors: ['invalid_request'],
})

const CREATE_SCHEMA = collectionRoute('createOperation', {
  summary: 'Start an operation on a cluster',
  description:
    "An operation locks its cluster, so that only one runs at a time. The server responds once it knows whether the new operation got the lock. If Kobe cannot store the request's `settings`, it cancels the operation and changes nothing. Rollout needs the verb `rollout`, and also `set` if the request has `settings` or `overrides`. Scale and Upgrade need both verbs. Start and Stop need `power`, and Destroy needs `destroy`.",
  headers: IdempotencyHeaders,
  querystring: FieldValidation,
  body: CreateOperationBody,
  response: { 202: OperationView },
  errors: [
    'invalid_idempotency_key',
    'cluster_forbidden',
    'cluster_not_found',
    'operation_not_found',
    'cluster_busy',
    'maintenance_unfinished',
    'plan_changed',
    'cluster_state_refused',
    'operation_ended',
    'conflict_retryable',
    'idempotency_mismatch',
    'settings_refused',
    'selector_refused',
    'scale_refused',
    'upgrade_refused',
    'operation_unsupported',
    'rate_limited',
    'cluster_unreachable',
    'operation_not_started',
    'kubernetes_unavailable',
  ],
})

export function operationsRoutes(app: FastifyInstance, services: ClusterServices): void {
  const { sessions, clusters, deps } = services
  app.get<{ Querystring: Static<typeof ListQuery> }>(
    '/v1/operations',
    { schema: LIST_SCHEMA, onRequest: sessions.require },
    async (request) => {
      const { cluster, limit } = request.query
      const now = deps.clock.now()
      return {
        operations: visibleOperations(services, sessions.principalOf(request))
          .filter(({ spec }) => cluster === undefined || spec.clusterRef.name === cluster)
          .slice(0, limit === undefined ? DEFAULT_LIMIT : Number(limit))
          .map((operation) => operationView(operation, now, clusters.peek(operation.spec.clusterRef.name))),
      }
    },
  )
  app.post<{ Body: CreateOperationBody; Headers: Static<typeof IdempotencyHeaders> }>(
    '/v1/operations',
    { schema: CREATE_SCHEMA, onRequest: sessions.requireCounted },
    async (request, reply) => {
      const principal = sessions.principalOf(request)
      const asked = parseOperationRequest(principal, request.body, request.headers['idempotency-key'])
      const begun = await startAsCaller(services, request, asked)
      return reply.status(202).send(operationView(begun, deps.clock.now()))
    },
  )
}
