/** Serves `/v1/leases/{id}/events`, which sends the lease as a server-sent event after each of its changes. */

import type { Static } from '@sinclair/typebox'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { hasRight } from '../../../core/access/lease-rights.ts'
import { isOver } from '../../../core/lease/lease-state.ts'
import { eventText, type Follower, stillAllowed, streamEvents } from '../../server/event-stream.ts'
import { EVENT_STREAM } from '../../server/schema.ts'
import { auditInspection, leaseAnswer, notePresence } from '../lease-answer.ts'
import type { LeaseServices } from '../lease-services.ts'
import { leaseFor } from '../require-right.ts'
import { type LeaseParams, leaseRoute } from './lease.ts'

const SCHEMA = leaseRoute('watchLease', {
  summary: 'Follow a lease',
  description:
    'The response is a stream of server-sent events. The event `lease` carries the same object as `GET /v1/leases/{id}`, initially and after each change. The final event, `gone`, means that the lease ended or was deleted. A keep-alive comment is sent every 15 s.',
  response: { 200: EVENT_STREAM },
})

export function leaseEventRoutes(app: FastifyInstance, services: LeaseServices): void {
  const { sessions, store } = services
  app.get<{ Params: Static<typeof LeaseParams> }>(
    '/v1/leases/:id/events',
    { schema: SCHEMA, onRequest: sessions.require },
    async (request, reply) => {
      const { id } = request.params
      notePresence(services, reply, await leaseFor(store, sessions.principalOf(request), 'state', id))
      await streamEvents(services, request, reply, {
        onChange: (listener) => store.onChange(id, listener),
        events: (follower) => events(services, request, follower),
      })
    },
  )
}

type LeaseRequest = FastifyRequest<{ Params: Static<typeof LeaseParams> }>

async function* events(services: LeaseServices, request: LeaseRequest, follower: Follower): AsyncGenerator<string> {
  const { id } = request.params
  let last = ''
  do {
    const lease = services.store.peek(id)
    if (lease === undefined) return yield eventText('gone', {})
    const principal = await stillAllowed(services, request)
    if (principal === undefined || !hasRight(principal, 'state', lease)) return
    const answer = await leaseAnswer(services, lease, request, principal)
    const event = eventText('lease', answer)
    if (event !== last) {
      auditInspection(services, request, lease, answer)
      yield event
    }
    last = event
    if (isOver(lease)) return yield eventText('gone', {})
  } while (await follower.next())
}
