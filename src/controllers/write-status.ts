/** Every status write of a controller goes through here. */

import type { KubeObject, ResourceType } from '../api/resource.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { isKubeError } from '../kube/errors.ts'
import { patchStatus as patchCached } from '../kube/write-status.ts'

/** `gone`: the object was deleted, which ends whatever was planned for it. */
export type WriteResult = 'written' | 'unchanged' | 'gone'

interface StatusWrite<T extends KubeObject> {
  readonly client: KubeClient
  readonly type: ResourceType<T>
  /** Receives the server's response. */
  readonly record: (written: T) => void
}

/**
 * Fenced with the object that was planned from. Sends nothing when nothing differs.
 * @throws KubeError `Conflict` after a concurrent write, `NotFound` after a deletion
 * @throws StatusPrunedError when the server dropped a field
 */
export async function patchStatus<Status extends object, T extends KubeObject & { readonly status?: Status }>(
  { client, type, record }: StatusWrite<T>,
  planned: T,
  status: Status,
): Promise<WriteResult> {
  return (await patchCached(client, { type, record }, planned, status)) === planned ? 'unchanged' : 'written'
}

/** Like `patchStatus`, but a deleted object is a result instead of an error. */
export const writeStatus: typeof patchStatus = async (target, planned, status) => {
  try {
    return await patchStatus(target, planned, status)
  } catch (error) {
    if (isKubeError(error, 'NotFound')) return 'gone'
    throw error
  }
}
