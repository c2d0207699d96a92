/** Deletes one object by UID; its dependents follow in the background. */
import type { ResourceType } from '../api/resource.ts'
import type { KubeClient, ObjectRef } from './client/client.ts'
import { isKubeError } from './errors.ts'

/** Succeeds if it is gone already. */
export async function deleteExact(client: KubeClient, type: ResourceType, ref: ObjectRef, uid: string): Promise<void> {
  try {
    await client.delete(type, ref, { uid, propagationPolicy: 'Background' })
  } catch (error) {
    // Conflict: the name has passed to another object.
    if (!isKubeError(error, 'NotFound', 'Conflict')) throw error
  }
}
