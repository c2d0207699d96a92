/** Handles `GET` of one object and of lists, including pagination. */

import { badRequest, expired, invalidOptions } from '../errors.ts'
import type { Core } from '../registry/core.ts'
import { storageName } from '../registry/kind-traits.ts'
import { forbiddenError } from '../schema/field-error.ts'
import type { Collection, Page } from '../store/collection.ts'
import { type ContinueToken, decodeContinue, encodeContinue } from '../store/continue-token.ts'
import { keyOf } from '../store/entry.ts'
import { inTurns } from '../turns.ts'
import type { Answer, ApiRequest } from './api-request.ts'
import { currentEntry } from './api-request.ts'
import { answerList, answerObject } from './encode.ts'
import { requireReached, revisionParameter } from './revision-parameter.ts'
import { selectionOf, selectPage } from './selection.ts'

export function getObject(request: ApiRequest): Promise<Answer> {
  const { revision } = revisionParameter(request.query, 'get')
  if (revision !== undefined) requireReached(request.core, revision)
  return answerObject(request, 200, currentEntry(request))
}

const TOO_OLD =
  'The provided continue parameter is too old to display a consistent list result. You can start a new list without ' +
  'the continue parameter, or use the continue token in this response to retrieve the remainder of the results. ' +
  'Continuing with the provided token results in an inconsistent list - objects that were created, modified, or ' +
  'deleted between the time the first chunk was returned and now may show up in the list.'

/**
 * How long a client may keep paging through one list. This imitates etcd, which compacts a revision after five to ten
 * minutes, so that a client that is too slow for a real cluster fails here too.
 */
const TOKEN_LIFE_MS = 5 * 60_000

export async function listObjects(request: ApiRequest): Promise<Answer> {
  const { core, definition, query, namespace } = request
  const collection = core.store.collection(storageName(definition))
  const limit = limitOf(query)
  const matches = selectionOf(definition, query)
  if (query.has('sendInitialEvents')) {
    throw invalidOptions('ListOptions', [
      forbiddenError('sendInitialEvents', 'sendInitialEvents is forbidden for list'),
    ])
  }
  const start = startOf(request, collection)
  const wanted = { revision: start.revision, prefix: keyOf(namespace, ''), limit, after: start.lastKey, matches }
  const page = await inTurns(selectPage(core, definition, collection, wanted))
  return await answerPage(request, page, start, matches === undefined)
}

/**
 * Returns the `limit` parameter of a list, or 0 for no limit. With `resourceVersion=0` the limit is ignored, as in
 * kube-apiserver's cache.
 * @throws ApiError 400 if it is not an integer.
 */
function limitOf(query: URLSearchParams): number {
  const text = query.get('limit') ?? ''
  if (text === '' || query.get('resourceVersion') === '0') return 0
  if (!/^-?\d{1,15}$/.test(text)) throw badRequest(`strconv.ParseInt: parsing "${text}": invalid syntax`)
  return Math.max(0, Number(text))
}

function startOf({ core, query }: ApiRequest, collection: Collection): ContinueToken {
  const { revision, match } = revisionParameter(query, 'list')
  const text = query.get('continue') ?? ''
  if (text !== '') return continued(core, collection, readToken(text, revision))
  if (revision !== undefined) requireReached(core, revision)
  // For compatibility, a paginated list with a resourceVersion and no match mode means `Exact`.
  const paged = match === undefined && limitOf(query) > 0
  if (revision !== undefined && revision > 0 && (match === 'Exact' || paged)) {
    if (revision < collection.compacted) throw expired(`The resourceVersion for the provided list is too old.`)
    return { revision, lastKey: '' }
  }
  return { revision: core.store.revision, lastKey: '' }
}

function readToken(text: string, revision: number | undefined): ContinueToken {
  const token = decodeContinue(text)
  if (token === undefined)
    throw badRequest('invalid continue token: continue key is not valid: it was not made by this server')
  if (revision !== undefined && revision !== 0) {
    throw badRequest('specifying resource version is not allowed when using continue')
  }
  return token
}

function continued({ store, now }: Core, collection: Collection, token: ContinueToken): ContinueToken {
  const present = store.revision
  if (token.revision < 0) return { revision: present, lastKey: token.lastKey }
  const isOld = token.since !== undefined && now() - token.since > TOKEN_LIFE_MS
  if (isOld || token.revision < collection.compacted || token.revision > present) {
    throw expired(TOO_OLD, encodeContinue({ revision: -1, lastKey: token.lastKey }))
  }
  return token
}

function answerPage(request: ApiRequest, page: Page, start: ContinueToken, countRest: boolean): Promise<Answer> {
  const { revision, since = request.core.now() } = start
  return answerList(request, page.entries, {
    resourceVersion: String(revision),
    ...(page.lastKey === undefined ? {} : { continue: encodeContinue({ revision, lastKey: page.lastKey, since }) }),
    // With a selector, `remainingItemCount` is omitted: kube-apiserver would have to read every item to count it.
    ...(page.lastKey !== undefined && countRest ? { remainingItemCount: page.remaining } : {}),
  })
}
