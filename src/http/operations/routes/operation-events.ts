/** Serves `/v1/operations/{name}/events`, which sends an operation's changes and Kubernetes Events as server-sent events. */

import type { Static } from '@sinclair/typebox'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { NodeOperation } from '../../../api/v1alpha1/node-operation.ts'
import { hasEnded } from '../../../core/nodes/state/operation.ts'
import type { ClusterServices } from '../../clusters/cluster-services.ts'
import { requireVisible, visibleOperation } from '../../clusters/find-cluster.ts'
import { eventText, type Follower, stillAllowed, streamEvents } from '../../server/event-stream.ts'
import { EVENT_STREAM } from '../../server/schema.ts'
import type { NoteFeed, OperationNotes } from '../operation-notes.ts'
import { operationView } from '../operation-view.ts'
import { type OperationParams, operationRoute } from './operation.ts'

const SCHEMA = operationRoute('watchOperation', {
  summary: 'Follow an operation',
  description:
    'The response is a stream of server-sent events. The event `operation` carries the same object as `GET /v1/operations/{name}`, initially and after each change. Each `note` event says why the operator acted or waited, and earlier notes are sent too. The final event, `end`, means that the operation ended or was deleted. If you reconnect with `Last-Event-ID`, the server does not resend an unchanged operation. A keep-alive comment is sent every 15 s.',
  response: { 200: EVENT_STREAM },
})

type OperationRequest = FastifyRequest<{ Params: Static<typeof OperationParams> }>

export function operationEventRoutes(app: FastifyInstance, services: ClusterServices, notes: OperationNotes): void {
  const { sessions, operations } = services
  app.get<{ Params: Static<typeof OperationParams> }>(
    '/v1/operations/:name/events',
    { schema: SCHEMA, onRequest: sessions.require },
    async (request, reply) => {
      const { name } = request.params
      const operation = await visibleOperation(services, sessions.principalOf(request), name)
      let changed = (): void => undefined
      const feed = await notes.follow(operation, () => changed())
      try {
        await streamEvents(services, request, reply, {
          onChange(listener) {
            changed = listener
            return operations.onChange(name, listener)
          },
          events: (follower) => events(services, request, { feed, follower }),
        })
      } finally {
        feed.close()
      }
    },
  )
}

async function* events(
  services: ClusterServices,
  request: OperationRequest,
  { feed, follower }: { readonly feed: NoteFeed; readonly follower: Follower },
): AsyncGenerator<string> {
  let last = request.headers['last-event-id']
  do {
    const operation = services.operations.peek(request.params.name)
    if (operation === undefined) return yield eventText('end', {})
    const principal = await stillAllowed(services, request)
    if (principal === undefined) return
    yield* news(services, requireVisible(operation, principal), { feed, last })
    last = operation.metadata.resourceVersion
    if (hasEnded(operation)) return yield eventText('end', {})
  } while (await follower.next())
}

function* news(
  { deps, clusters }: ClusterServices,
  operation: NodeOperation,
  { feed, last }: { readonly feed: NoteFeed; readonly last: string | string[] | undefined },
): Generator<string> {
  for (const note of feed.take()) yield eventText('note', note)
  const { resourceVersion } = operation.metadata
  if (resourceVersion === last) return
  const view = operationView(operation, deps.clock.now(), clusters.peek(operation.spec.clusterRef.name))
  yield eventText('operation', view, resourceVersion)
}
