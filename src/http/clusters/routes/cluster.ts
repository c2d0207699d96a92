/** Serves the routes under `/v1/clusters/{name}` that show a cluster, preview a rollout, store settings and replace the kubeconfig. */

import { type Static, Type } from '@sinclair/typebox'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { choice, object, optional, text } from '../../../api/field.ts'
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { RolloutRequest } from '../../../core/nodes/state/cluster-insight.ts'
import { lockOf } from '../../../core/nodes/state/held-cluster.ts'
import { amountOf, requireFieldsOfType } from '../../operations/operation-request.ts'
import { FieldValidation } from '../../server/unknown-fields.ts'
import { storeAsCaller } from '../caller-actions.ts'
import { ClusterDetail, ClusterView, RegisteredCluster, StoreSettingsBody } from '../cluster-schema.ts'
import type { ClusterServices } from '../cluster-services.ts'
import { clusterDetail, clusterView } from '../cluster-view.ts'
import { visibleCluster } from '../find-cluster.ts'
import { recordChange } from '../record-change.ts'
import { replaceKubeconfig } from '../replace-kubeconfig.ts'
import { PlanBody, RolloutPlanView } from '../rollout-plan-schema.ts'
import { rolloutPlanView } from '../rollout-plan-view.ts'
import { type ClusterParams, clusterRoute } from '../route-schema.ts'
import { keepingAlive } from '../send-plan.ts'

const GET_SCHEMA = clusterRoute('getCluster', {
  summary: 'Get a cluster and its nodes',
  description:
    'Nodes are read live. If Kobe cannot reach the cluster or its provider, it omits the fields that come from there.',
  response: { 200: ClusterDetail },
})

const PlanQuery = Type.Object({
  maxUnavailable: optional(
    text("Maximum unavailable workers per group: a number or a percentage. Default: the group's setting."),
  ),
  allowLastWorker: optional(choice(['true', 'false'], 'Whether the only worker may be taken down. Default `false`.')),
})
const PLAN_SCHEMA = clusterRoute('planRollout', {
  summary: 'Preview a rollout',
  description:
    'Lists the nodes in the order of the rollout, with why each would be changed, what would block its drain, and time estimates. Evictions are dry runs; nothing is changed.',
  querystring: PlanQuery,
  response: { 200: RolloutPlanView },
  errors: ['invalid_request'],
})
const PLAN_SETTINGS_SCHEMA = clusterRoute('planRolloutOfSettings', {
  summary: 'Preview a rollout with other settings, an upgrade or a scale',
  description: 'Uses the given settings without storing them. Nothing is changed.',
  querystring: FieldValidation,
  body: PlanBody,
  response: { 200: RolloutPlanView },
})

const STORE_SCHEMA = clusterRoute('setClusterSettings', {
  summary: 'Store settings without touching a node',
  description:
    'Omitted settings are unchanged. The request is rejected while an operation is in progress on the cluster, and while the cluster is being destroyed. The caller needs the verb `set`.',
  querystring: FieldValidation,
  body: StoreSettingsBody,
  response: { 200: ClusterView },
  errors: [
    'cluster_forbidden',
    'cluster_busy',
    'cluster_state_refused',
    'conflict_retryable',
    'settings_refused',
    'cluster_unreachable',
  ],
})

const KubeconfigBody = object('New credentials for the same cluster.', {
  kubeconfig: text(
    'The new kubeconfig, under the same rules as when you register a cluster. It must have the same server or the same CA as the current kubeconfig.',
  ),
})
const KUBECONFIG_SCHEMA = clusterRoute('setClusterKubeconfig', {
  summary: "Replace a cluster's kubeconfig",
  description:
    'You can replace the kubeconfig even while an operation is in progress. You need the verb `set`, and the permissions that you would need to register this cluster.',
  querystring: FieldValidation,
  body: KubeconfigBody,
  response: { 200: RegisteredCluster },
  errors: ['cluster_forbidden', 'invalid_kubeconfig', 'credentials_refused', 'conflict_retryable'],
})

export function connectionRoute(app: FastifyInstance, services: ClusterServices): void {
  const { sessions } = services
  app.patch<{ Params: ClusterParams; Body: Static<typeof KubeconfigBody> }>(
    '/v1/clusters/:name/connection',
    { schema: KUBECONFIG_SCHEMA, onRequest: sessions.requireCounted },
    async (request) => {
      const principal = sessions.principalOf(request)
      const found = await visibleCluster(services, principal, request.params.name)
      const { cluster, warning } = await replaceKubeconfig(services, principal, found, request.body.kubeconfig)
      recordChange(services, request, { ManagedCluster: cluster.metadata.name, change: 'kubeconfig' })
      return { ...clusterView(cluster, principal), warning }
    },
  )
}

export function clusterRoutes(app: FastifyInstance, services: ClusterServices): void {
  const { sessions, deps, operations } = services
  const visible = (request: FastifyRequest<{ Params: ClusterParams }>) =>
    visibleCluster(services, sessions.principalOf(request), request.params.name)
  const sendPlan = (reply: FastifyReply, cluster: ManagedCluster, asked: RolloutRequest) =>
    keepingAlive(
      reply,
      deps.insight.plan(cluster, asked).then((plan) => rolloutPlanView(plan, cluster, asked)),
    )

  app.get<{ Params: ClusterParams }>(
    '/v1/clusters/:name',
    { schema: GET_SCHEMA, onRequest: sessions.requireCounted },
    async (request) => {
      const found = await visible(request)
      const holder = operations.peek(lockOf(found)?.name ?? '')
      return clusterDetail(
        found,
        sessions.principalOf(request),
        await deps.insight.nodes(found),
        holder?.status?.nodes ?? [],
      )
    },
  )
  app.get<{ Params: ClusterParams; Querystring: Static<typeof PlanQuery> }>(
    '/v1/clusters/:name/plan',
    { schema: PLAN_SCHEMA, onRequest: sessions.requireCounted },
    async (request, reply) => {
      const { maxUnavailable, allowLastWorker } = request.query
      const asked: RolloutRequest = omitUndefined({
        maxUnavailable: amountOf(maxUnavailable),
        allowLastWorker: allowLastWorker === 'true',
      })
      const cluster = await visible(request)
      return await sendPlan(reply, cluster, asked)
    },
  )
  app.post<{ Params: ClusterParams; Body: PlanBody }>(
    '/v1/clusters/:name/plan',
    { schema: PLAN_SETTINGS_SCHEMA, onRequest: sessions.requireCounted },
    async (request, reply) => {
      requireFieldsOfType(request.body.type ?? 'Rollout', request.body)
      // Unknown fields are not validated, so they must not reach the spec of the previewed operation.
      const known = Object.entries(request.body).filter(([field]) => Object.hasOwn(PlanBody.properties, field))
      const asked: RolloutRequest = omitUndefined({
        ...Object.fromEntries(known),
        maxUnavailable: amountOf(request.body.maxUnavailable),
      })
      const cluster = await visible(request)
      return await sendPlan(reply, cluster, asked)
    },
  )
  app.patch<{ Params: ClusterParams; Body: StoreSettingsBody }>(
    '/v1/clusters/:name/settings',
    { schema: STORE_SCHEMA, onRequest: sessions.requireCounted },
    async (request) => {
      const found = await visible(request)
      const stored = await storeAsCaller(services, request, found, request.body.groups)
      return clusterView(stored, sessions.principalOf(request))
    },
  )
}
