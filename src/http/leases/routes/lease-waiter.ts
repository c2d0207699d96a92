/** Serves `/v1/leases/{id}/waiter`, with which a client says that it no longer waits for its request. */
import type { Static } from '@sinclair/typebox'
import type { FastifyInstance } from 'fastify'
import type { LeaseServices } from '../lease-services.ts'
import { leaseFor } from '../require-right.ts'
import { type LeaseParams, leaseRoute } from './lease.ts'

const SCHEMA = leaseRoute('stopWaiting', {
  summary: 'Leave a request in the queue without waiting for it',
  description:
    'Withdraws the `awaited` of your request, so that it stays in the queue although you are silent. Its cluster must then be fetched within ten minutes of the binding. It changes nothing for any other lease.',
  response: { 204: { type: 'null', description: 'Withdrawn.' } },
  errors: ['conflict_retryable'],
})

export function leaseWaiterRoutes(app: FastifyInstance, { sessions, store, writes }: LeaseServices): void {
  app.delete<{ Params: Static<typeof LeaseParams> }>(
    '/v1/leases/:id/waiter',
    { schema: SCHEMA, onRequest: sessions.require },
    async (request, reply) => {
      await writes.stopWaiting(await leaseFor(store, sessions.principalOf(request), 'stopWaiting', request.params.id))
      return reply.status(204).send()
    },
  )
}
