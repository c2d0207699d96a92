/** Serves `/v1/overview`, which returns whole collections such as the pools or leases, either once or as a stream of changes. */

import type { FastifyInstance, FastifyRequest } from 'fastify'
import { filterByWords } from '../../base/filter-by-words.ts'
import type { Principal } from '../../core/access/principal.ts'
import { mayOnCluster } from '../../core/access/rule.ts'
import { ApiError } from '../errors.ts'
import { type Follower, stillAllowed, streamEvents } from '../server/event-stream.ts'
import { routeSchemas } from '../server/openapi.ts'
import type { RouteDeps } from '../server/route-deps.ts'
import { EVENT_STREAM } from '../server/schema.ts'
import { eventSource } from './event-source.ts'
import { createFeeds, type Entry, type Feed, type Feeds } from './feed.ts'
import { nodeSource } from './node-source.ts'
import { type Collection, MAX_EVENTS, Overview, OverviewQuery } from './overview-schema.ts'
import { cachedSources } from './sources.ts'

const overviewRoute = routeSchemas({
  tags: ['status'],
  querystring: OverviewQuery,
  errors: ['invalid_request', 'rate_limited'],
})
const GET_SCHEMA = overviewRoute('getOverview', {
  summary: 'Get the collections that the web page shows',
  response: { 200: Overview },
  errors: ['kubernetes_unavailable'],
})
const WATCH_SCHEMA = overviewRoute('watchOverview', {
  summary: 'Follow the collections that the web page shows',
  description:
    'The response is a stream of server-sent events. Each event is named after its collection, and has the data `{reset, put, remove}`. `put` holds new and changed items as in `GET /v1/overview`, and `remove` the names of those that are gone. The first event of each collection has `reset: true` and holds all items, so a client can reconnect to any replica. A keep-alive comment is sent every 15 s.',
  response: { 200: EVENT_STREAM },
})

/**
 * How long `GET /v1/overview` waits for its collections. It is generous, because a read of nodes waits for both the
 * cluster and its provider.
 */
const FIRST_READ_MS = 20_000

type OverviewRequest = FastifyRequest<{ Querystring: OverviewQuery }>
type Joined = ReadonlyMap<Collection, Feed>

export function overviewRoutes(app: FastifyInstance, services: RouteDeps): void {
  const feeds = createFeeds(services.deps)
  const onRequest = services.sessions.requireCounted
  app.get<{ Querystring: OverviewQuery }>('/v1/overview', { schema: GET_SCHEMA, onRequest }, async (request, reply) =>
    reply.type('application/json').send(await readOnce(services, feeds, request)),
  )
  app.get<{ Querystring: OverviewQuery }>(
    '/v1/overview/events',
    { schema: WATCH_SCHEMA, onRequest },
    (request, reply) => {
      let joined: Joined = new Map()
      return streamEvents(services, request, reply, {
        onChange(listener) {
          joined = join(services, feeds, request, listener)
          const stopPolicies = services.deps.caches.policies.on(listener)
          return () => {
            stopPolicies()
            leave(joined)
          }
        },
        events: (follower) => changes(services, request, joined, follower),
      })
    },
  )
}

const NOTHING: readonly Entry[] = []

function join({ deps, sessions }: RouteDeps, feeds: Feeds, request: OverviewRequest, onChange: () => void): Joined {
  const { collections, cluster } = request.query
  const feedOf = (collection: Collection): Feed => {
    if (collection === 'events') return feeds.join(collection, () => eventSource(deps), onChange)
    if (collection !== 'nodes') return feeds.join(collection, () => cachedSources(deps)[collection], onChange)
    // No feed is started for a cluster that the caller may not view, so that the caller cannot make the operator read it.
    if (cluster === undefined || !mayOnCluster(sessions.principalOf(request).rule, 'view', cluster))
      return { entries: () => NOTHING, leave: () => undefined }
    return feeds.join(`nodes/${cluster}`, () => nodeSource(deps, cluster), onChange)
  }
  return new Map([...new Set(collections.split(',') as Collection[])].map((name) => [name, feedOf(name)]))
}

function leave(joined: Joined): void {
  for (const feed of joined.values()) feed.leave()
}

const askedEvents = (entries: readonly Entry[], query: OverviewQuery) =>
  filterByWords(query.filter ?? '', entries, ({ event }) => event?.words ?? []).filter(
    ({ pool, cluster, event }) =>
      (query.pool ?? pool) === pool &&
      (query.cluster ?? cluster) === cluster &&
      (query.warnings !== 'true' || event?.warning),
  )

/** Returns the JSON of each item that the caller may see and has asked for, by name. */
function visible(collection: Collection, entries: readonly Entry[], principal: Principal, query: OverviewQuery) {
  const items = new Map<string, string>()
  const [asked, most] = collection === 'events' ? [askedEvents(entries, query), MAX_EVENTS] : [entries, entries.length]
  for (const entry of asked) {
    const json = entry.show(principal)
    if (json !== undefined && items.set(entry.name, json).size === most) break
  }
  return items
}

async function readOnce(services: RouteDeps, feeds: Feeds, request: OverviewRequest): Promise<string> {
  const complete = new AbortController()
  const check = () => [...joined.values()].every((feed) => feed.entries() !== undefined) && complete.abort()
  const joined = join(services, feeds, request, check)
  try {
    check()
    await services.deps.clock.after(FIRST_READ_MS, AbortSignal.any([complete.signal, services.closing]))
    const parts = [...joined].map(([collection, feed]) => {
      const entries = feed.entries()
      if (entries === undefined)
        throw new ApiError('kubernetes_unavailable', { detail: `The ${collection} could not be read in time; retry` })
      const items = visible(collection, entries, services.sessions.principalOf(request), request.query)
      return `"${collection}":[${[...items.values()].join(',')}]`
    })
    return `{${parts.join(',')}}`
  } finally {
    leave(joined)
  }
}

interface Sent {
  readonly entries: readonly Entry[]
  readonly rule: Principal['rule']
  readonly items: ReadonlyMap<string, string>
}

async function* changes(
  services: RouteDeps,
  request: OverviewRequest,
  joined: Joined,
  follower: Follower,
): AsyncGenerator<string> {
  const sent = new Map<Collection, Sent>()
  do {
    const principal = await stillAllowed(services, request)
    if (principal === undefined) return
    for (const [collection, feed] of joined) {
      const entries = feed.entries()
      const before = sent.get(collection)
      if (entries === undefined || (entries === before?.entries && principal.rule === before.rule)) continue
      const items = visible(collection, entries, principal, request.query)
      sent.set(collection, { entries, rule: principal.rule, items })
      yield* difference(collection, before?.items, items)
    }
  } while (await follower.next())
}

/**
 * Yields a server-sent event with the changed and removed items, if there are any. It is assembled as text, because the
 * items are already JSON.
 */
function* difference(collection: Collection, before: Sent['items'] | undefined, now: Sent['items']): Generator<string> {
  const put = [...now].flatMap(([name, json]) => (before?.get(name) === json ? [] : json))
  const remove = [...(before?.keys() ?? [])].filter((name) => !now.has(name))
  const reset = before === undefined
  if (!reset && put.length + remove.length === 0) return
  yield `event: ${collection}\ndata: {"reset":${reset},"put":[${put.join(',')}],"remove":${JSON.stringify(remove)}}\n\n`
}
