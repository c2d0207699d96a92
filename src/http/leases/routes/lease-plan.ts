/** Serves `/v1/leases/{id}/plan` and `/v1/leases/{id}/explain`, which preview a lease's next reconcile and explain its state. */
import type { Static } from '@sinclair/typebox'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { LeaseObserved } from '../../../core/lease/observed.ts'
import { ApiError } from '../../errors.ts'
import { shownTo } from '../lease-answer.ts'
import { LeaseExplanation, LeasePlan } from '../lease-plan-schema.ts'
import { leaseExplanation, leasePlan } from '../lease-plan-view.ts'
import type { LeaseServices } from '../lease-services.ts'
import { leaseFor } from '../require-right.ts'
import { waitingViewFor } from '../waiting-view.ts'
import { type LeaseParams, leaseRoute } from './lease.ts'

type Params = Static<typeof LeaseParams>

const PLAN_SCHEMA = leaseRoute('planLease', {
  summary: 'Preview the next reconcile of a lease',
  description: 'The server computes the preview from the current state, and changes nothing.',
  response: { 200: LeasePlan },
  errors: ['rate_limited'],
})
const EXPLAIN_SCHEMA = leaseRoute('explainLease', {
  summary: 'Explain the state of a lease',
  description: "The explanation gives the operator's current reasons for acting or waiting. It contains no credential.",
  response: { 200: LeaseExplanation },
  errors: ['rate_limited'],
})

export function leasePlanRoutes(app: FastifyInstance, services: LeaseServices): void {
  const { clock } = services.deps
  const options = { onRequest: services.sessions.requireCounted }
  app.get<{ Params: Params }>('/v1/leases/:id/plan', { ...options, schema: PLAN_SCHEMA }, async (request) =>
    leasePlan(await observe(services, request), clock.now()),
  )
  app.get<{ Params: Params }>('/v1/leases/:id/explain', { ...options, schema: EXPLAIN_SCHEMA }, async (request) => {
    const observed = await observe(services, request)
    const explanation = leaseExplanation(
      observed,
      waitingViewFor(services, observed.lease, services.sessions.principalOf(request)),
      clock.now(),
    )
    return shownTo(services.sessions.principalOf(request), observed.lease, explanation)
  })
}

/**
 * Returns what a reconcile would observe for a lease that the caller may see. If a new lease is not cached yet, the
 * caller is asked to retry.
 */
async function observe(
  { deps, sessions, store }: LeaseServices,
  request: FastifyRequest<{ Params: Params }>,
): Promise<LeaseObserved> {
  const { id } = request.params
  const { uid } = (await leaseFor(store, sessions.principalOf(request), 'state', id)).metadata
  const observed = await deps.observeLease(id)
  if (observed !== undefined && observed.lease.metadata.uid === uid) return observed
  const detail = `Lease ${id} was just requested and is not processed yet`
  throw new ApiError('starting', { detail, retryAfterSeconds: 1 })
}
