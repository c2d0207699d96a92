/** `/v1/leases/{id}/plan` and `/explain`. */
import type { Static } from '@sinclair/typebox'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { LeaseObserved } from '../../../core/lease/observed.ts'
import { ApiError } from '../../errors.ts'
import { BEARER, errorResponses } from '../../server/openapi.ts'
import { LeaseExplanation, LeasePlan } from '../lease-plan-schema.ts'
import { leaseExplanation, leasePlan } from '../lease-plan-view.ts'
import type { LeaseServices } from '../lease-services.ts'
import { ownLease } from '../own-lease.ts'
import { waitingView } from '../waiting-view.ts'
import { LeaseParams } from './lease.ts'

type Params = Static<typeof LeaseParams>

const ERRORS = errorResponses(
  'unauthorized',
  'lease_not_found',
  'internal',
  'kubernetes_unavailable',
  'rate_limited',
  'starting',
)
const PLAN_SCHEMA = {
  tags: ['leases'],
  operationId: 'planLease',
  summary: 'Preview the next reconcile of a lease',
  description: 'Computed from the current state. Nothing is changed.',
  security: BEARER,
  params: LeaseParams,
  response: { 200: LeasePlan, ...ERRORS },
}
const EXPLAIN_SCHEMA = {
  tags: ['leases'],
  operationId: 'explainLease',
  summary: 'Explain the state of a lease',
  description: "Based on the planner's current notes. Contains no credential.",
  security: BEARER,
  params: LeaseParams,
  response: { 200: LeaseExplanation, ...ERRORS },
}

export function leasePlanRoutes(app: FastifyInstance, services: LeaseServices): void {
  const { clock } = services.deps
  const options = { onRequest: services.sessions.requireCounted }
  app.get<{ Params: Params }>('/v1/leases/:id/plan', { ...options, schema: PLAN_SCHEMA }, async (request) =>
    leasePlan(await observe(services, request), clock.now()),
  )
  app.get<{ Params: Params }>('/v1/leases/:id/explain', { ...options, schema: EXPLAIN_SCHEMA }, async (request) => {
    const observed = await observe(services, request)
    return leaseExplanation(observed, waitingView(services, observed.lease), clock.now())
  })
}

/** Only the caller's own leases. A new one may not be cached yet, in which case the caller retries. */
async function observe(
  { deps, sessions, store }: LeaseServices,
  request: FastifyRequest<{ Params: Params }>,
): Promise<LeaseObserved> {
  const { id } = request.params
  const { uid } = (await ownLease(store, sessions.principalOf(request), id)).metadata
  const observed = await deps.observeLease(id)
  if (observed !== undefined && observed.lease.metadata.uid === uid) return observed
  const detail = `Lease ${id} was just requested and is not processed yet`
  throw new ApiError('starting', { detail, retryAfterSeconds: 1 })
}
