/** Retries a read-modify-write after conflicts, so that callers of the HTTP API see a conflict only if it persists. */
import type { KubeObject } from '../../api/resource.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { isKubeError } from '../../kube/errors.ts'
import { ApiError } from '../errors.ts'

const ATTEMPTS = 8

interface Update<T> {
  /** Reads the object from the API server after a conflict. */
  readonly read: (name: string) => Promise<T | undefined>
  readonly notFound: ApiError['reason']
  /** The `error` text to use instead of the default when all attempts have conflicted (`conflict_retryable`). */
  readonly tooFast?: string
}

/**
 * Calls `change` with `object`, and after each conflict calls it again with the newly read object. `change` must make
 * its write conditional on the resourceVersion that it is given. An object with another UID counts as not found.
 */
export async function updateWithRetry<T extends KubeObject>(
  { read, notFound, tooFast }: Update<T>,
  object: T,
  change: (current: T) => Promise<T>,
): Promise<T> {
  const { name, uid } = object.metadata
  let current: T | undefined = object
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    if (current?.metadata.uid !== uid) throw new ApiError(notFound)
    const written = await change(current).catch((error: unknown) => {
      if (isKubeError(error, 'Conflict')) return undefined
      throw isKubeError(error, 'NotFound') ? new ApiError(notFound) : error
    })
    if (written !== undefined) return written
    current = await read(name)
  }
  const detail = `${ATTEMPTS} attempts conflicted with other writers; retry the request`
  throw new ApiError('conflict_retryable', omitUndefined({ error: tooFast, detail }))
}
