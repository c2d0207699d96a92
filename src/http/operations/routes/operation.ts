/** Serves `/v1/operations/{name}`, where a caller gets, waits for or cancels an operation, and reads its explanation and report. */

import { type Static, Type } from '@sinclair/typebox'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { choice, optional, text } from '../../../api/field.ts'
import { hasEnded } from '../../../core/nodes/state/operation.ts'
import { cancelAsCaller } from '../../clusters/caller-actions.ts'
import type { ClusterServices } from '../../clusters/cluster-services.ts'
import { visibleOperation, visibleOperationNow } from '../../clusters/find-cluster.ts'
import { routeSchemas } from '../../server/openapi.ts'
import { shareReads } from '../../server/shared-reads.ts'
import { longPoll, waitMs } from '../../server/wait.ts'
import { explainOperation } from '../explain-operation.ts'
import type { OperationNotes } from '../operation-notes.ts'
import { OperationReport, operationReport } from '../operation-report.ts'
import { OperationExplanation, OperationView } from '../operation-schema.ts'
import { operationView } from '../operation-view.ts'

export const OperationParams = Type.Object({ name: text('Name of the operation.') })
type Params = Static<typeof OperationParams>
const WaitQuery = Type.Object({
  wait: optional(text('Wait up to this long (at most `60s`) for the operation to end.')),
})

const CancelQuery = Type.Object({
  stopWaiting: optional(
    choice(
      ['true', 'false'],
      'Also end the wait for a node that does not come back or join. That node stays out of service.',
    ),
  ),
})

export const operationRoute = routeSchemas({
  tags: ['operations'],
  params: OperationParams,
  errors: ['operation_not_found', 'kubernetes_unavailable'],
})

const GET_SCHEMA = operationRoute('getOperation', {
  summary: 'Get an operation',
  description: 'With `wait`, the server delays its response until the operation ends.',
  querystring: WaitQuery,
  response: { 200: OperationView },
  errors: ['invalid_wait', 'invalid_request'],
})

const EXPLAIN_SCHEMA = operationRoute('explainOperation', {
  summary: 'Explain the state of an operation',
  description:
    'Returns what each node is doing or waiting for. The response also lists why Kobe acted or waited earlier, oldest first.',
  response: { 200: OperationExplanation },
  errors: ['rate_limited'],
})
const REPORT_SCHEMA = operationRoute('getOperationReport', {
  summary: 'Get the timeline of an operation',
  description: 'The timeline shows who asked for which change, the steps of each node, and why the operation waited.',
  response: { 200: OperationReport },
  errors: ['rate_limited'],
})
const CANCEL_SCHEMA = operationRoute('cancelOperation', {
  summary: 'Cancel an operation after the nodes in progress',
  description:
    'The caller needs the same verb as for starting the operation. Repeating the request has no further effect.',
  querystring: CancelQuery,
  response: { 202: OperationView },
  errors: ['invalid_request', 'cluster_forbidden', 'operation_ended', 'conflict_retryable'],
})

type OperationRequest = FastifyRequest<{ Params: Params; Querystring: Static<typeof WaitQuery> }>

export function operationRoutes(app: FastifyInstance, services: ClusterServices, notes: OperationNotes): void {
  const { sessions, clusters, deps } = services
  const options = { onRequest: sessions.require }
  const visible = (request: FastifyRequest<{ Params: Params }>) =>
    visibleOperation(services, sessions.principalOf(request), request.params.name)
  app.get<{ Params: Params; Querystring: Static<typeof WaitQuery> }>(
    '/v1/operations/:name',
    { ...options, schema: GET_SCHEMA },
    (request, reply) => getOperation(services, request, reply),
  )
  app.get<{ Params: Params }>(
    '/v1/operations/:name/explain',
    { schema: EXPLAIN_SCHEMA, onRequest: sessions.requireCounted },
    async (request) => {
      const found = await visible(request)
      const cluster = clusters.peek(found.spec.clusterRef.name)
      const now = explainOperation(found, cluster)
      const before = await notes.of(found)
      const told = new Set(now.map(({ message }) => message))
      return {
        operation: operationView(found, deps.clock.now(), cluster),
        notes: [...now, ...before.filter(({ message }) => !told.has(message))],
      }
    },
  )
  const shared = shareReads<OperationReport>(services, ({ nodes }) => nodes.length)
  app.get<{ Params: Params }>(
    '/v1/operations/:name/report',
    { schema: REPORT_SCHEMA, onRequest: sessions.requireCounted },
    async (request) => {
      const found = await visible(request)
      return await shared(`${found.metadata.uid}/${found.status?.phase}`, async () =>
        operationReport(
          found,
          await deps.readTimeline(found),
          deps.clock.now(),
          clusters.peek(found.spec.clusterRef.name),
        ),
      )
    },
  )
  app.post<{ Params: Params; Querystring: Static<typeof CancelQuery> }>(
    '/v1/operations/:name/cancel',
    { ...options, schema: CANCEL_SCHEMA },
    async (request, reply) => {
      const found = await visible(request)
      const cancelled = await cancelAsCaller(services, request, found, request.query.stopWaiting === 'true')
      return reply.status(202).send(operationView(cancelled, deps.clock.now()))
    },
  )
}

async function getOperation(services: ClusterServices, request: OperationRequest, reply: FastifyReply) {
  const { sessions, clusters, operations, deps, limits } = services
  const { name } = request.params
  const ms = waitMs(request.query.wait, limits.longestWaitMs)
  let current = await visibleOperation(services, sessions.principalOf(request), name)
  if (ms > 0 && !hasEnded(current)) {
    await longPoll(services, reply, { store: operations, name, ms, done: hasEnded })
    current = visibleOperationNow(services, sessions.principalOf(request), name)
  }
  return operationView(current, deps.clock.now(), clusters.peek(current.spec.clusterRef.name))
}
