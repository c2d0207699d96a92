/**
 * Writes the status of an object, and records the response in its informer's cache. The operator's controllers write
 * their statuses with these functions.
 */

import type { KubeObject } from '../api/resource.ts'
import type { Informer } from './cache/informer.ts'
import type { KubeClient } from './client/client.ts'
import { refOf } from './client/request-path.ts'
import { fencedStatusPatch } from './fenced-patch.ts'
import { ignoreNotFound } from './get-if-present.ts'
import { assertStatusStored } from './pruned-status.ts'

/**
 * Patches the status, provided that the object has not changed since it was read as `planned`. Returns the stored
 * object, or `planned` itself if nothing differs.
 * @throws KubeError `Conflict` if the object was written concurrently, or `NotFound` if it was deleted.
 * @throws StatusPrunedError if the server dropped a field.
 */
export async function patchStatus<Status extends object, T extends KubeObject & { readonly status?: Status }>(
  client: KubeClient,
  cache: Pick<Informer<T>, 'type' | 'record'>,
  planned: T,
  status: Status,
): Promise<T> {
  const { type } = cache
  const patch = fencedStatusPatch(planned, status)
  if (patch === undefined) return planned
  const stored = await client.patch(type, refOf(planned), patch, { subresource: 'status', slim: true })
  cache.record(stored)
  assertStatusStored(type, status, stored)
  return stored
}

/** Like `patchStatus`, but returns undefined if the object has been deleted. */
export async function writeStatus<Status extends object, T extends KubeObject & { readonly status?: Status }>(
  ...args: Parameters<typeof patchStatus<Status, T>>
): Promise<T | undefined> {
  return await ignoreNotFound(patchStatus(...args))
}
