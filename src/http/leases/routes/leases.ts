/** `/v1/leases`: create and list. */
import { type Static, Type } from '@sinclair/typebox'
import type { FastifyInstance } from 'fastify'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { ownerKey } from '../../../core/access/owner.ts'
import { isClamped } from '../../../core/lease/admission/new-lease.ts'
import { leaseAuditFields } from '../../../core/lease/audit-fields.ts'
import { retryAfterSeconds } from '../../../core/lease/estimate.ts'
import { byAge } from '../../../core/lease/lease-state.ts'
import { findPool } from '../../pools/find-pool.ts'
import { auditCall } from '../../server/audit-call.ts'
import { BEARER, errorResponses } from '../../server/openapi.ts'
import { createLeaseRequestGate } from '../../server/overload.ts'
import { FieldValidation } from '../../server/unknown-fields.ts'
import { parseLeaseRequest } from '../lease-request.ts'
import { CreateLeaseBody, LeaseCreated, LeaseSummary } from '../lease-schema.ts'
import type { LeaseServices } from '../lease-services.ts'
import { leaseSummary } from '../lease-view.ts'
import { waitingView } from '../waiting-view.ts'

const CreateHeaders = Type.Object({
  'idempotency-key': Type.Optional(Type.String({ description: 'Alternative to `idempotencyKey`.' })),
})
const ListQuery = Type.Object({
  alias: Type.Optional(Type.String({ description: 'Only the leases with this alias.' })),
})

const CREATE_SCHEMA = {
  tags: ['leases'],
  operationId: 'createLease',
  summary: 'Request a cluster',
  description:
    'Returns immediately; the lease is Pending until a cluster is bound. Wait with `GET /v1/leases/{id}?wait=60s`. Checks, in order: credential, schema, `profile`, policy, `alias`, `ttl`, quota, alias in use, pool.',
  security: BEARER,
  headers: CreateHeaders,
  querystring: FieldValidation,
  body: CreateLeaseBody,
  response: {
    202: LeaseCreated,
    ...errorResponses(
      'invalid_json',
      'invalid_profile',
      'invalid_alias',
      'invalid_ttl',
      'ttl_too_short',
      'invalid_idempotency_key',
      'unauthorized',
      'pool_forbidden',
      'pool_not_found',
      'request_timeout',
      'alias_in_use',
      'body_too_large',
      'unsupported_media_type',
      'invalid_request',
      'idempotency_mismatch',
      'cleanup_mode_unsupported',
      'quota_exhausted',
      'rate_limited',
      'server_busy',
      'internal',
      'admission_busy',
      'pool_exhausted',
      'capacity_blocked',
      'pool_deleting',
      'kubernetes_unavailable',
      'starting',
    ),
  },
}

const LIST_SCHEMA = {
  tags: ['leases'],
  operationId: 'listLeases',
  summary: 'List your leases',
  description: "All of the caller's leases, including ended ones that are not deleted yet.",
  security: BEARER,
  querystring: ListQuery,
  response: {
    200: Type.Array(LeaseSummary, { description: 'Oldest first.' }),
    ...errorResponses('unauthorized', 'invalid_request', 'internal', 'starting'),
  },
}

export function leasesRoutes(app: FastifyInstance, services: LeaseServices): void {
  const enter = createLeaseRequestGate(services.limits.leaseRequestsInFlight)
  app.post<{ Body: CreateLeaseBody; Headers: Static<typeof CreateHeaders> }>(
    '/v1/leases',
    {
      schema: CREATE_SCHEMA,
      onRequest: [async (_request, reply) => enter(reply.raw), services.sessions.requireCounted],
    },
    async (request, reply) => {
      const leaseRequest = parseLeaseRequest(
        services.sessions.principalOf(request),
        request.body,
        request.headers['idempotency-key'],
      )
      const pool = await findPool(services.deps, leaseRequest.pool)
      const { lease, created } = await services.admission.admit(leaseRequest, pool)
      if (created) {
        const { ttl, cleanupMode } = lease.spec
        services.metrics.claims.inc({ profile: leaseRequest.pool, event: 'created' })
        auditCall(services, request, 'lease.create', { ...leaseAuditFields(lease), ttl, cleanupMode })
      }
      const body: LeaseCreated = omitUndefined({
        ...leaseSummary(lease, waitingView(services, lease)),
        effective_ttl: isClamped(leaseRequest, lease) ? lease.spec.ttl : undefined,
      })
      if (body.phase === 'Pending') reply.header('retry-after', String(retryAfterSeconds(body.estimate_seconds)))
      return reply.status(202).send(body)
    },
  )

  app.get<{ Querystring: Static<typeof ListQuery> }>(
    '/v1/leases',
    { schema: LIST_SCHEMA, onRequest: services.sessions.require },
    async (request) => {
      const principal = services.sessions.principalOf(request)
      const { alias } = request.query
      return services.store
        .ofRequester(ownerKey(principal))
        .filter((lease) => alias === undefined || lease.spec.alias === alias)
        .sort(byAge)
        .map((lease) => ({ ...leaseSummary(lease, waitingView(services, lease)), requester: principal.identity }))
    },
  )
}
