/** Helpers for requests about an object that may or may not exist. */
import type { Draft, KubeObject, ResourceType } from '../api/resource.ts'
import type { KubeClient, ObjectRef } from './client/client.ts'
import { isKubeError } from './errors.ts'

/** Returns undefined if the request fails with `NotFound`. */
export async function ignoreNotFound<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request
  } catch (error) {
    if (isKubeError(error, 'NotFound')) return undefined
    throw error
  }
}

/**
 * Returns the object, or undefined if it does not exist.
 * @throws KubeError if the request fails for any other reason.
 */
export async function getIfPresent<T extends KubeObject>(
  client: Pick<KubeClient, 'get'>,
  type: ResourceType<T>,
  ref: ObjectRef,
): Promise<T | undefined> {
  return await ignoreNotFound(client.get(type, ref))
}

export async function createIfMissing<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  object: NoInfer<Draft<T>>,
): Promise<void> {
  try {
    await client.create(type, object)
  } catch (error) {
    if (!isKubeError(error, 'AlreadyExists')) throw error
  }
}
