/**
 * Runs a write so that it does not block other requests: it pauses between its steps if it is slow, and while it waits
 * for a webhook. If another request meanwhile changes something that the write has read, the write starts again from
 * its request body. After the first `PAUSING_ATTEMPTS` attempts it pauses only for webhooks, so a write that calls no
 * webhook always finishes.
 */

import type { Steps } from '../../../base/steps.ts'
import { ApiError, badRequest } from '../errors.ts'
import { CRD_RESOURCE } from '../registry/crd-conditions.ts'
import { dependsOnSiblings, storageName } from '../registry/kind-traits.ts'
import { type Entry, keyOf } from '../store/entry.ts'
import { StaleEntryError } from '../store/store.ts'
import { inTurns, startTurn } from '../turns.ts'
import type { Answer, ApiRequest } from './api-request.ts'

const PAUSING_ATTEMPTS = 2
/** How long after its first conflict a write is still retried `[k8s requestTimeoutUpperBound]`. */
const RETRY_MS = 34_000

/**
 * Runs the steps of a write, and restarts the write if the objects that it depends on change during a pause.
 * IMPORTANT: nothing may be awaited between a read of the store and this call, and the steps may not yield after
 * writing.
 */
export type RunWrite = <T>(steps: Steps<T>) => Promise<T>

const endlessTurn = () => (): boolean => false

type Write = (request: ApiRequest, run: RunWrite) => Promise<Answer>

export function writeInTurns(write: Write): (request: ApiRequest) => Promise<Answer> {
  return (request) => attempt(write, request, 1)
}

async function attempt(write: Write, request: ApiRequest, count: number, deadline?: number): Promise<Answer> {
  const start = count <= PAUSING_ATTEMPTS ? startTurn : endlessTurn
  try {
    return await write(request, (steps) => inTurns(steps, guardInputs(request), start))
  } catch (error) {
    if (!(error instanceof StaleEntryError)) throw error
  }
  if (count > PAUSING_ATTEMPTS && performance.now() > (deadline ?? 0)) throw timedOut()
  return await attempt(write, request, count + 1, deadline ?? performance.now() + RETRY_MS)
}

function timedOut(): ApiError {
  const why = 'the object was changed again each time that this request waited for a webhook'
  return new ApiError(504, 'Timeout', `Timeout: request did not complete within requested timeout - ${why}`, {
    details: {},
  })
}

/**
 * Stops a write whose client has disconnected. That client assumes that the write failed, so it must not be stored
 * later.
 * @throws ApiError 400 if the connection is closed.
 */
export function requireClient({ http }: ApiRequest): void {
  if (http.socket.destroyed) throw badRequest('the connection was closed before the request was admitted')
}

function guardInputs(request: ApiRequest): (hasWaited: boolean) => void {
  const before = inputsOf(request)
  return (hasWaited) => {
    if (hasWaited) requireClient(request)
    const now = inputsOf(request)
    // `siblings` tracks changes to other Services. After waiting for a webhook, a write checks those again itself, so
    // such a change does not restart it. Otherwise, concurrent creates would each call their webhooks many times.
    if (hasWaited) before.siblings = now.siblings
    const isSame = now.object === before.object && now.crd === before.crd && now.siblings === before.siblings
    if (!isSame || !isSameNamespace(now.namespace, before.namespace))
      throw new StaleEntryError('another write came in between')
  }
}

function isSameNamespace(now: Entry | undefined, before: Entry | undefined): boolean {
  if (now === before) return true
  const one = now?.object.metadata
  const other = before?.object.metadata
  return one?.uid === other?.uid && one?.deletionTimestamp === other?.deletionTimestamp
}

interface Inputs {
  readonly object: Entry | undefined
  readonly namespace: Entry | undefined
  readonly crd: Entry | undefined
  siblings: number
}

function inputsOf({ core: { store }, definition, namespace, name }: ApiRequest): Inputs {
  const resource = storageName(definition)
  return {
    object: name === undefined ? undefined : store.get(resource, keyOf(namespace, name)),
    namespace: namespace === undefined ? undefined : store.get('namespaces', namespace),
    crd: store.get(CRD_RESOURCE, resource),
    siblings: dependsOnSiblings(definition) ? store.collection(resource).revision : 0,
  }
}
