/**
 * Serves `/v1/clusters/{name}/rotate`, which replaces outdated nodes, and `/v1/clusters/{name}/freeze`, which freezes
 * and unfreezes a cluster.
 */

import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { requireVerbs, verbsFor } from '../auth/cluster-access.ts'
import { ClusterView } from '../clusters/cluster-schema.ts'
import type { ClusterServices } from '../clusters/cluster-services.ts'
import { visibleCluster } from '../clusters/find-cluster.ts'
import { recordChange } from '../clusters/record-change.ts'
import { RolloutPlanView } from '../clusters/rollout-plan-schema.ts'
import { rolloutPlanView } from '../clusters/rollout-plan-view.ts'
import { type ClusterParams, clusterRoute } from '../clusters/route-schema.ts'
import { keepingAlive } from '../clusters/send-plan.ts'
import { idempotencyKeyOf } from '../leases/lease-request.ts'
import { OperationView } from '../operations/operation-schema.ts'
import { operationView } from '../operations/operation-view.ts'
import { IdempotencyHeaders } from '../server/schema.ts'
import { FieldValidation } from '../server/unknown-fields.ts'
import { freeze, UnfreezeQuery, UnfrozenView, unfreeze } from './freezes.ts'
import { previewRotation, requestRotation } from './request-rotation.ts'
import { FreezeBody, RotateBody } from './rotation-schema.ts'

const ROTATE_SCHEMA = clusterRoute('rotateCluster', {
  summary: 'Replace outdated nodes',
  description:
    'Starts a rotation, which replaces nodes with new machines. A running rotation finishes its nodes in progress, and then the new rotation takes over. The response is a Pending operation. Kobe stores the new image only when that operation starts. The caller needs the verb `rollout`, and also `set` if the request has `image`, `drainTimeout` or `overrides`.',
  headers: IdempotencyHeaders,
  body: RotateBody,
  response: { 202: OperationView },
  errors: [
    'invalid_idempotency_key',
    'cluster_forbidden',
    'cluster_busy',
    'maintenance_unfinished',
    'plan_changed',
    'cluster_state_refused',
    'idempotency_mismatch',
    'settings_refused',
    'selector_refused',
    'operation_unsupported',
    'cluster_unreachable',
  ],
})

const PLAN_SCHEMA = clusterRoute('planRotation', {
  summary: 'Preview a rotation',
  description: 'Nothing is stored and no node is changed.',
  body: RotateBody,
  response: { 200: RolloutPlanView },
  errors: ['cluster_forbidden'],
})

const FREEZE_SCHEMA = clusterRoute('freezeCluster', {
  summary: 'Freeze a cluster',
  description:
    "While a cluster is frozen, Kobe finishes the nodes in progress and starts no others. Each caller has a separate freeze. Repeating the request updates your freeze's reason. You need the verb `rollout`.",
  querystring: FieldValidation,
  body: FreezeBody,
  response: { 200: ClusterView },
  errors: ['cluster_forbidden'],
})

const UNFREEZE_SCHEMA = clusterRoute('unfreezeCluster', {
  summary: 'Unfreeze a cluster',
  description:
    "Lifts the caller's own freeze, and any freeze that Kobe set after a failure. With `all`, the request lifts every freeze. A frozen operation continues once no freeze is left. The request is refused while `spec.policy.freeze` is set. The caller needs the verb `rollout`.",
  querystring: UnfreezeQuery,
  response: { 200: UnfrozenView },
  errors: [
    'invalid_json',
    'cluster_forbidden',
    'request_timeout',
    'frozen_by_policy',
    'freezes_changed',
    'body_too_large',
    'unsupported_media_type',
    'invalid_request',
  ],
})

export function rotationRoutes(app: FastifyInstance, services: ClusterServices): void {
  const { sessions, deps } = services
  const onRequest = sessions.requireCounted
  app.post<{ Params: ClusterParams; Body: RotateBody; Headers: { 'idempotency-key'?: string } }>(
    '/v1/clusters/:name/rotate',
    { schema: ROTATE_SCHEMA, onRequest },
    async (request, reply) => {
      const { idempotencyKey: _key, planDigest, ...asked } = request.body
      const { image, drainTimeout, overrides } = asked
      const cluster = await authorize(services, request, (image ?? drainTimeout ?? overrides) !== undefined)
      const idempotencyKey = idempotencyKeyOf(request.body, request.headers['idempotency-key'])
      const call = { principal: sessions.principalOf(request), request: asked, idempotencyKey, planDigest }
      const operation = await requestRotation(services, cluster, call)
      const { name } = operation.metadata
      recordChange(services, request, {
        ManagedCluster: request.params.name,
        NodeOperation: name,
        change: 'rotate',
        overrides,
      })
      return reply.status(202).send(operationView(operation, deps.clock.now()))
    },
  )
  app.post<{ Params: ClusterParams; Body: RotateBody }>(
    '/v1/clusters/:name/rotate/plan',
    { schema: PLAN_SCHEMA, onRequest },
    async (request, reply) => {
      const { idempotencyKey: _key, planDigest: _digest, ...asked } = request.body
      const cluster = await visibleCluster(services, sessions.principalOf(request), request.params.name)
      return await keepingAlive(
        reply,
        previewRotation(services, cluster, asked).then((plan) => rolloutPlanView(plan, cluster)),
      )
    },
  )
  const path = '/v1/clusters/:name/freeze'
  app.post<{ Params: ClusterParams; Body: FreezeBody }>(path, { schema: FREEZE_SCHEMA, onRequest }, async (request) => {
    const cluster = await authorize(services, request)
    const frozen = await freeze(deps.client, cluster, sessions.principalOf(request), request.body.reason)
    recordChange(services, request, { ManagedCluster: request.params.name, change: 'freeze' })
    return frozen
  })
  app.delete<{ Params: ClusterParams; Querystring: UnfreezeQuery }>(
    path,
    { schema: UNFREEZE_SCHEMA, onRequest },
    async (request) => {
      const cluster = await authorize(services, request)
      const unfrozen = await unfreeze(deps.client, cluster, sessions.principalOf(request), request.query)
      recordChange(services, request, { ManagedCluster: request.params.name, change: 'unfreeze' })
      return unfrozen
    },
  )
}

async function authorize(
  services: ClusterServices,
  request: FastifyRequest<{ Params: ClusterParams }>,
  needsSet = false,
): Promise<ManagedCluster> {
  const principal = services.sessions.principalOf(request)
  const cluster = await visibleCluster(services, principal, request.params.name)
  requireVerbs(principal, request.params.name, ...verbsFor('Rollout', needsSet))
  return cluster
}
