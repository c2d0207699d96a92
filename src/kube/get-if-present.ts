/** Gets an object that may not exist. */
import type { KubeObject, ResourceType } from '../api/resource.ts'
import type { KubeClient, ObjectRef } from './client/client.ts'
import { isKubeError } from './errors.ts'

/** Undefined if not found. @throws KubeError for any other failure */
export async function getIfPresent<T extends KubeObject>(
  client: Pick<KubeClient, 'get'>,
  type: ResourceType<T>,
  ref: ObjectRef,
): Promise<T | undefined> {
  try {
    return await client.get(type, ref)
  } catch (error) {
    if (isKubeError(error, 'NotFound')) return undefined
    throw error
  }
}
