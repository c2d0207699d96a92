/** Serves the endpoint with which a cluster's administrator saves (GET) or replaces (PUT) all of its objects. */
import type { IncomingMessage } from 'node:http'
import { MAX_CONTENT_BYTES, OVER_THE_LIMIT } from '../../../base/cluster-file.ts'
import { contentOf, withNewId } from '../copy.ts'
import { ApiError, badRequest, methodNotAllowed } from '../errors.ts'
import type { Answer } from '../handlers/api-request.ts'
import { readBody } from '../handlers/read-body.ts'
import { formatCopy, readCopy } from '../store/copy-format.ts'
import type { StoreContent } from '../store/persistence.ts'
import type { Store } from '../store/store.ts'
import { StoreError } from '../store/store-error.ts'
import { SIGNING_KEYS } from '../tokens/signing-key.ts'
import { inTurns } from '../turns.ts'
import { checkRows } from './check-rows.ts'

export interface Replaceable {
  readonly limitBytes: number | undefined
  /** Replaces all objects with the result of `content`, which is called once the current store has stopped taking requests. */
  replace(content: () => StoreContent): Promise<void>
}

/**
 * The highest revision that an uploaded copy may have. It is far below 2^53, from where adding one to a JavaScript
 * number has no effect.
 */
const MAX_REVISION = 2 ** 48
const DONE = { status: 200, contentType: 'text/plain', body: '' }

/**
 * The servers that are handling a save or replace request. Each such request keeps a whole cluster in memory, so a
 * server accepts only one at a time.
 */
const busy = new WeakSet<Replaceable>()

export async function answerContent(server: Replaceable, store: Store, http: IncomingMessage): Promise<Answer> {
  if (http.method === 'HEAD') return DONE
  if (http.method !== 'GET' && http.method !== 'PUT') throw methodNotAllowed()
  if (busy.has(server)) throw new ApiError(429, 'TooManyRequests', 'the cluster is being saved or replaced already')
  busy.add(server)
  try {
    return await (http.method === 'GET' ? save(store) : replace(server, store, http))
  } finally {
    busy.delete(server)
  }
}

/**
 * Returns a copy of all objects. It runs the checks of a restore first, so that a copy that could not be restored is
 * refused while its cluster still exists.
 */
async function save(store: Store): Promise<Answer> {
  const content = contentOf(store)
  let size = 0
  for (const part of formatCopy(content)) {
    size += Buffer.byteLength(part)
    if (size > MAX_CONTENT_BYTES) throw new ApiError(422, 'Invalid', `its objects are ${OVER_THE_LIMIT}`)
  }
  await inTurns(checkRows(content.rows, content.revision))
  return { ...DONE, body: formatCopy(content) }
}

async function replace(server: Replaceable, store: Store, http: IncomingMessage): Promise<Answer> {
  const { rows, revision } = withNewId(await checked(await readBody(http, MAX_CONTENT_BYTES), server))
  await server.replace(() => {
    const keys = [...store.collection(SIGNING_KEYS).entries()].map((entry) => ({ ...entry, resource: SIGNING_KEYS }))
    // The new revision is higher than any that a client has seen, so a watch that resumes is told to list again.
    return { rows: [...rows, ...keys], revision: Math.max(revision, store.revision) + 1 }
  })
  return DONE
}

async function checked(body: Buffer, { limitBytes }: Replaceable): Promise<StoreContent> {
  try {
    const { rows, revision } = readCopy(body)
    if (!Number.isInteger(revision) || revision > MAX_REVISION) throw badRequest('the revision is out of range')
    return { rows: await inTurns(checkRows(rows, revision, limitBytes)), revision }
  } catch (error) {
    throw error instanceof StoreError ? badRequest(error.message, error) : error
  }
}
