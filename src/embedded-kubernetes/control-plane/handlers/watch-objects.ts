/** Handles `?watch=true`, which streams the changes to a collection after a given resourceVersion. */

import { randomInt } from 'node:crypto'
import { ApiError, expired, invalid, notAcceptable } from '../errors.ts'
import { storageName } from '../registry/kind-traits.ts'
import { needsWebhook, viewOf } from '../registry/view.ts'
import { prepareViews } from '../registry/webhook-conversion.ts'
import { forbiddenError, notSupportedError } from '../schema/field-error.ts'
import { toApiError } from '../server/respond.ts'
import { type Entry, keyOf, type StoreEvent } from '../store/entry.ts'
import { inTurns } from '../turns.ts'
import { type ApiRequest, isTrue, JSON_TYPE, wholeNumber } from './api-request.ts'
import { type RevisionParameter, requireReached, revisionParameter } from './revision-parameter.ts'
import { selectionOf } from './selection.ts'
import { bookmarkEntry, errorLine, watchEncoder, withRevision } from './watch-encoder.ts'
import { type Line, type Lines, openWatchOutput, WatchStream } from './watch-stream.ts'

/** By default, a watch ends after a random 30 to 60 minutes, so that clients do not all reconnect at once. */
const MIN_TIMEOUT_SECONDS = 1800
/** A longer timeout is shortened to this one. A cap is needed because a Node.js timer overflows at about 25 days. */
const MAX_TIMEOUT_SECONDS = 86_400
const ONE_NAME = /^metadata\.name==?([^,]+)$/

interface Scope {
  readonly request: ApiRequest
  readonly storage: string
  /** Returns the event as this client sees it, or undefined if it matches none of the client's objects. */
  readonly see: (event: StoreEvent) => Line | undefined
  /** Returns the entries that the conversion webhook must convert before `see` is called. */
  readonly unconverted: (event: StoreEvent) => Entry[]
}

export async function watchObjects(request: ApiRequest): Promise<undefined> {
  const { core, namespace, name, query } = request
  if (request.media.encoding !== 'json') throw notAcceptable([`${JSON_TYPE};stream=watch`])
  const revision = revisionParameter(query, 'watch')
  const sendInitial = sendInitialEvents(query, revision)
  if (sendInitial === true && revision.revision !== undefined) requireReached(core, revision.revision)
  const timeoutSeconds = wholeNumber(query, 'timeoutSeconds') || MIN_TIMEOUT_SECONDS + randomInt(MIN_TIMEOUT_SECONDS)
  const scope = scopeOf(request)
  const encode = await watchEncoder(request)
  const response = await openWatchOutput(request)
  if (response === undefined) return undefined
  const stream = new WatchStream({
    core,
    scope: { resource: scope.storage, namespace, name: name ?? ONE_NAME.exec(query.get('fieldSelector') ?? '')?.[1] },
    response,
    encode,
    timeoutMs: Math.min(timeoutSeconds, MAX_TIMEOUT_SECONDS) * 1000,
    makeBookmark: isTrue(query.get('allowWatchBookmarks')) ? () => bookmarkEntry(request, false) : undefined,
  })
  start(stream, scope, revision.revision, sendInitial)
  return undefined
}

/**
 * Runs `show`. If it throws an ApiError because an object cannot be converted to the watch's API version, the watch
 * ends with that error, since a client would not notice a skipped event.
 */
function shown<T>(stream: WatchStream, show: () => T): T | undefined {
  try {
    return show()
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    stream.fail(errorLine(error.toStatus()))
    return undefined
  }
}

function start(stream: WatchStream, scope: Scope, from: number | undefined, sendInitial: boolean | undefined): void {
  const { core, definition } = scope.request
  const collection = core.store.collection(scope.storage)
  const subscribe = () =>
    core.store.watch(scope.storage, (event) => {
      const waits = definition.conversionWebhook !== undefined && scope.unconverted(event).length > 0
      const line = waits ? linesOf(stream, scope, [event]) : shown(stream, () => scope.see(event))
      if (line !== undefined) stream.push(line)
    })
  const fromState = sendInitial ?? (from === undefined || from === 0)
  if (fromState) {
    stream.start(initialLines(stream, scope, sendInitial === true), subscribe)
  } else if (from !== undefined && from !== 0 && from < collection.compacted) {
    stream.fail(errorLine(expired(`too old resource version: ${from} (${collection.compacted})`).toStatus()))
  } else {
    const events = from === undefined || from === 0 ? [] : collection.eventsAfter(from)
    stream.start(linesOf(stream, scope, events), subscribe)
  }
}

function* linesOf(stream: WatchStream, scope: Scope, events: Iterable<StoreEvent>): Lines {
  const { core, definition } = scope.request
  const isConverted = definition.conversionWebhook !== undefined
  // With a conversion webhook, the events are collected first, so that one call converts all of their objects.
  const all = isConverted ? [...events] : events
  const entries = isConverted ? [...all].flatMap(scope.unconverted) : []
  const fail = (error: unknown) => stream.fail(errorLine(toApiError(error).error.toStatus()))
  if (entries.length > 0) yield inTurns(prepareViews(core, definition, entries)).catch(fail)
  for (const event of all) yield shown(stream, () => scope.see(event))
}

/** Returns an ADDED event for each object that exists now. The objects are filtered and converted while they are sent. */
function initialLines(stream: WatchStream, scope: Scope, watchList: boolean): Lines {
  const { request, storage: resource } = scope
  const { core, namespace, query } = request
  const entries = core.store.collection(resource).entries(keyOf(namespace, ''))
  const end = watchList && isTrue(query.get('allowWatchBookmarks')) ? bookmarkEntry(request, true) : undefined
  const added = entries.map((entry): StoreEvent => ({ type: 'ADDED', resource, entry }))
  function* lines(): Lines {
    yield* linesOf(stream, scope, added)
    if (end !== undefined) yield { type: 'BOOKMARK', view: end }
  }
  return lines()
}

function scopeOf(request: ApiRequest): Scope {
  const { definition, namespace, name, query } = request
  const matches = selectionOf(definition, query)
  const prefix = namespace === undefined ? '' : `${namespace}/`
  const key = name === undefined ? undefined : prefix + name
  const inScope = (entry: Entry) => (key === undefined ? entry.key.startsWith(prefix) : entry.key === key)
  const selects = (entry: Entry) =>
    inScope(entry) && (matches === undefined || matches(viewOf(definition, entry).object))
  return {
    request,
    storage: storageName(definition),
    unconverted: ({ entry, previous }) =>
      [entry, ...(previous && matches ? [previous] : [])].filter(
        (one) => inScope(one) && needsWebhook(definition, one),
      ),
    see: (event) => (inScope(event.entry) ? seenAs(request, event, selects) : undefined),
  }
}

/**
 * Translates a store event for a watch with a selector. An object that starts to match is sent as ADDED, and one that
 * stops matching as DELETED.
 */
function seenAs({ definition }: ApiRequest, event: StoreEvent, selects: (entry: Entry) => boolean): Line | undefined {
  const { type, entry, previous } = event
  const was = previous !== undefined && selects(previous)
  if (type === 'DELETED') return was ? { type: 'DELETED', view: viewOf(definition, entry) } : undefined
  const is = selects(entry)
  if (is) return { type: was ? 'MODIFIED' : 'ADDED', view: viewOf(definition, entry) }
  if (!was || previous === undefined) return undefined
  return { type: 'DELETED', view: withRevision(viewOf(definition, previous), entry.revision) }
}

/**
 * Returns the `sendInitialEvents` parameter, or undefined if it is not set.
 * @throws ApiError 422 if it is set without `resourceVersionMatch=NotOlderThan`.
 */
function sendInitialEvents(query: URLSearchParams, { match }: RevisionParameter): boolean | undefined {
  const text = query.get('sendInitialEvents')
  if (text === null || text === '') return undefined
  if (match !== 'NotOlderThan') {
    const why = 'sendInitialEvents requires setting resourceVersionMatch to NotOlderThan'
    throw invalid({ group: 'meta.k8s.io', kind: 'ListOptions' }, '', [
      forbiddenError('resourceVersionMatch', why),
      ...(match === undefined ? [] : [notSupportedError('resourceVersionMatch', match, ['NotOlderThan'])]),
    ])
  }
  return isTrue(text)
}
