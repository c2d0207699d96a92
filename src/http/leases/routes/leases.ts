/** Serves `/v1/leases`, which creates and lists leases. */

import { type Static, Type } from '@sinclair/typebox'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { choice, object, optional, text } from '../../../api/field.ts'
import type { ClusterLease } from '../../../api/v1alpha1/cluster-lease.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { hasRight } from '../../../core/access/lease-rights.ts'
import { ownerKey, splitType } from '../../../core/access/owner.ts'
import { isClamped } from '../../../core/lease/admission/new-lease.ts'
import type { LeaseRequest } from '../../../core/lease/admission/request.ts'
import { leaseAuditFields } from '../../../core/lease/audit-fields.ts'
import { retryAfterSeconds } from '../../../core/lease/estimate.ts'
import { byAge } from '../../../core/lease/lease-state.ts'
import { ApiError } from '../../errors.ts'
import { auditCall } from '../../server/audit-call.ts'
import { routeSchemas } from '../../server/openapi.ts'
import { findPool } from '../../server/read-object.ts'
import { array, IdempotencyHeaders } from '../../server/schema.ts'
import { FieldValidation } from '../../server/unknown-fields.ts'
import { shownTo } from '../lease-answer.ts'
import { parseLeaseRequest } from '../lease-request.ts'
import { CreateLeaseBody, LeaseCreated, LeaseSummary } from '../lease-schema.ts'
import type { LeaseServices } from '../lease-services.ts'
import { leaseSummary } from '../lease-view.ts'
import { leaseFor, requireView } from '../require-right.ts'
import { waitingView } from '../waiting-view.ts'

const ListQuery = Type.Object({
  alias: optional(text('Only the leases with this alias.')),
  all: optional(
    choice(
      ['true', 'false'],
      "Also list other callers' leases in the pools that you may use, without their `metadata`. Your AccessPolicy rule must list `view` under `leases`.",
    ),
  ),
})
const ListedLease = object(
  'One lease in a list.',
  {
    ...LeaseSummary.properties,
    requester: optional(text('Identity of the requester.')),
    policy: optional(text('The AccessPolicy of the requester.')),
  },
  { title: 'ListedLease' },
)

const collectionRoute = routeSchemas({ tags: ['leases'] })

const CREATE_SCHEMA = collectionRoute('createLease', {
  summary: 'Request a cluster',
  description:
    'Returns immediately; the lease is Pending until a cluster is bound. Wait with `GET /v1/leases/{id}?wait=60s`.',
  headers: IdempotencyHeaders,
  querystring: FieldValidation,
  body: CreateLeaseBody,
  response: { 202: LeaseCreated },
  errors: [
    'invalid_profile',
    'invalid_alias',
    'invalid_ttl',
    'ttl_too_short',
    'invalid_idempotency_key',
    'pool_forbidden',
    'leases_forbidden',
    'pool_not_found',
    'alias_in_use',
    'idempotency_mismatch',
    'lease_not_found',
    'cleanup_mode_unsupported',
    'fork_refused',
    'quota_exhausted',
    'receipts_unacknowledged',
    'rate_limited',
    'admission_busy',
    'pool_exhausted',
    'capacity_blocked',
    'pool_deleting',
    'pool_paused',
    'kubernetes_unavailable',
  ],
})

const LIST_SCHEMA = collectionRoute('listLeases', {
  summary: 'List your leases',
  description: "Returns all of the caller's leases, including ended ones that are not deleted yet.",
  querystring: ListQuery,
  response: { 200: array('Oldest first.', ListedLease) },
  errors: ['leases_forbidden', 'invalid_request'],
})

interface CreateRoute {
  Body: CreateLeaseBody
  Headers: Static<typeof IdempotencyHeaders>
}

async function readRequest(
  { sessions, store }: LeaseServices,
  request: FastifyRequest<CreateRoute>,
): Promise<LeaseRequest> {
  const principal = sessions.principalOf(request)
  const from = request.body.from ?? undefined
  // The source is read from the API server, because another replica may just have reported it as Bound.
  const source = from === undefined ? undefined : await leaseFor({ find: store.read }, principal, 'fork', from)
  return parseLeaseRequest(principal, request.body, request.headers['idempotency-key'], source)
}

/**
 * Releases a new fork and refuses the request if the API server has dropped `spec.from`, as it does under an outdated
 * CRD. The caller would otherwise get an empty cluster instead of a copy.
 */
async function requireStoredSource({ writes }: LeaseServices, lease: ClusterLease): Promise<void> {
  if (lease.spec.from !== undefined) return
  await writes.release(lease)
  const detail = 'The CRD of ClusterLease has no spec.from; ask an administrator to upgrade the CRDs'
  throw new ApiError('fork_refused', { detail, field: 'from' })
}

export function leasesRoutes(app: FastifyInstance, services: LeaseServices): void {
  app.post<CreateRoute>(
    '/v1/leases',
    { schema: CREATE_SCHEMA, onRequest: services.sessions.requireCounted },
    async (request, reply) => {
      const leaseRequest = await readRequest(services, request)
      const pool = await findPool(services.deps, leaseRequest.pool)
      const { lease, created } = await services.admission.admit(leaseRequest, pool)
      if (leaseRequest.source !== undefined) await requireStoredSource(services, lease)
      if (created) {
        const { ttl, cleanupMode, from } = lease.spec
        services.metrics.claims.inc({ profile: leaseRequest.pool, event: 'created' })
        auditCall(services, request, 'lease.create', { ...leaseAuditFields(lease), ttl, cleanupMode, from: from?.name })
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
      const { alias, all } = request.query
      const { store } = services
      if (all === 'true') requireView(principal)
      return (all === 'true' ? store.list() : store.ofRequester(ownerKey(principal)))
        .filter((lease) => hasRight(principal, 'list', lease))
        .filter((lease) => alias === undefined || lease.spec.alias === alias)
        .sort(byAge)
        .map((lease) => ({
          ...shownTo(principal, lease, leaseSummary(lease, waitingView(services, lease))),
          requester: lease.spec.requester.identity,
          policy: splitType(lease.spec.requester.type).policyName,
        }))
    },
  )
}
