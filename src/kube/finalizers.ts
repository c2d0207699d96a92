/**
 * Adds and removes a finalizer. Each write has the observed resourceVersion as a precondition, so a concurrent change
 * gives a 409 instead of losing someone else's finalizer.
 */

import type { KubeObject, ResourceType } from '../api/resource.ts'
import type { KubeClient, Patch } from './client/client.ts'
import { refOf } from './client/request-path.ts'
import { fencedPatch } from './fenced-patch.ts'
import { ignoreNotFound } from './get-if-present.ts'

export function hasFinalizer(object: KubeObject, finalizer: string): boolean {
  return object.metadata.finalizers?.includes(finalizer) ?? false
}

/**
 * Returns the patch that adds the finalizer. Returns undefined if the object already has it, or is being deleted and so
 * cannot take new finalizers.
 */
export function addFinalizerPatch(object: KubeObject, finalizer: string): Patch | undefined {
  if (hasFinalizer(object, finalizer) || object.metadata.deletionTimestamp !== undefined) return undefined
  return fencedPatch(object, { metadata: { finalizers: [...(object.metadata.finalizers ?? []), finalizer] } })
}

/** Returns the patch that removes the finalizer, or undefined if the object does not have it. */
export function removeFinalizerPatch(object: KubeObject, finalizer: string): Patch | undefined {
  if (!hasFinalizer(object, finalizer)) return undefined
  const others = object.metadata.finalizers?.filter((name) => name !== finalizer) ?? []
  return fencedPatch(object, { metadata: { finalizers: others } })
}

/**
 * Adds the finalizer if needed, and returns the resulting object.
 * @throws KubeError `Conflict` if the object has changed since it was observed.
 */
export async function addFinalizer<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  object: T,
  finalizer: string,
): Promise<T> {
  const patch = addFinalizerPatch(object, finalizer)
  return patch === undefined ? object : client.patch(type, refOf(object), patch)
}

/**
 * Removes the finalizer, and succeeds if the object is already gone.
 * @throws KubeError `Conflict` if the object has changed since it was observed.
 */
export async function removeFinalizer<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  object: T,
  finalizer: string,
): Promise<void> {
  const patch = removeFinalizerPatch(object, finalizer)
  if (patch !== undefined) await ignoreNotFound(client.patch(type, refOf(object), patch))
}
