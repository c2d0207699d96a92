/**
 * A slow write pauses between its steps so that other clients are served. If one of them changes something that the write
 * has read, it starts again from its body; the last attempt does not pause, so every write ends.
 */
import { CRD_RESOURCE } from '../registry/crd-conditions.ts'
import { dependsOnSiblings, storageName } from '../registry/kind-traits.ts'
import { keyOf } from '../store/entry.ts'
import { StaleEntryError } from '../store/store.ts'
import { atOnce, inTurns, type Steps } from '../turns.ts'
import type { Answer, ApiRequest } from './api-request.ts'

const PAUSING_ATTEMPTS = 2

/** IMPORTANT: nothing may be awaited between a read of the store and this call, and the steps may not yield after writing. */
export type RunWrite = <T>(steps: Steps<T>) => Promise<T>

export function writeInTurns(
  write: (request: ApiRequest, run: RunWrite) => Promise<Answer>,
): (request: ApiRequest) => Promise<Answer> {
  return async (request) => {
    for (let attempt = 1; attempt <= PAUSING_ATTEMPTS; attempt += 1) {
      try {
        return await write(request, (steps) => inTurns(steps, guardInputs(request)))
      } catch (error) {
        if (!(error instanceof StaleEntryError)) throw error
      }
    }
    return await write(request, (steps) => Promise.resolve(atOnce(steps)))
  }
}

function guardInputs(request: ApiRequest): () => void {
  const before = inputsOf(request)
  return () => {
    if (inputsOf(request).some((input, index) => input !== before[index]))
      throw new StaleEntryError('another write came in between')
  }
}

function inputsOf({ core: { store }, definition, namespace, name }: ApiRequest): unknown[] {
  const resource = storageName(definition)
  return [
    name && store.get(resource, keyOf(namespace, name)),
    namespace && store.get('namespaces', namespace),
    store.get(CRD_RESOURCE, resource),
    dependsOnSiblings(definition) && store.collection(resource).revision,
  ]
}
