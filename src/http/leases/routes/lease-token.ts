/** Serves `/v1/leases/{id}/token`, which replaces the token in a lease's kubeconfig. */
import type { Static } from '@sinclair/typebox'
import type { FastifyInstance } from 'fastify'
import { isOwn } from '../../../core/access/lease-rights.ts'
import { ownerOf } from '../../../core/access/owner.ts'
import { leaseAuditFields } from '../../../core/lease/audit-fields.ts'
import { usableUntil } from '../../../core/lease/lease-state.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { ApiError } from '../../errors.ts'
import { auditCall } from '../../server/audit-call.ts'
import { auditInspection, leaseAnswer } from '../lease-answer.ts'
import { LeaseDetail } from '../lease-schema.ts'
import type { LeaseServices } from '../lease-services.ts'
import { leaseFor } from '../require-right.ts'
import { type LeaseParams, leaseRoute } from './lease.ts'

const SCHEMA = leaseRoute('replaceLeaseToken', {
  summary: 'Replace the token of a lease',
  description:
    "Gives a Bound lease a new token, and closes the connections that use the old one. The holder gets the new kubeconfig in the response. If your AccessPolicy rule lists `view` and `release` under `leases`, you can replace the token of anybody's lease in the pools that you may use.",
  response: { 200: LeaseDetail },
  errors: ['lease_not_bound', 'conflict_retryable', 'rate_limited'],
})

export function leaseTokenRoutes(app: FastifyInstance, services: LeaseServices): void {
  const { sessions, store, tokens, deps } = services
  app.post<{ Params: Static<typeof LeaseParams> }>(
    '/v1/leases/:id/token',
    { schema: SCHEMA, onRequest: sessions.requireCounted },
    async (request) => {
      const principal = sessions.principalOf(request)
      const lease = await store.recheck(await leaseFor(store, principal, 'replaceToken', request.params.id))
      if (usableUntil(lease, deps.clock.now()) === undefined)
        throw new ApiError('lease_not_bound', { error: 'Only a Bound lease has a token to replace' })
      await tokens.replace(lease).catch((cause: unknown) => {
        throw isKubeError(cause, 'Conflict', 'NotFound') ? new ApiError('conflict_retryable', { cause }) : cause
      })
      const requester = isOwn(lease, principal) ? undefined : ownerOf(lease)
      auditCall(services, request, 'lease.replace-token', { ...leaseAuditFields(lease), requester })
      const answer = await leaseAnswer(services, lease, request, principal)
      auditInspection(services, request, lease, answer)
      return answer
    },
  )
}
