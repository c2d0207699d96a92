import type { ResourceType } from '../api/resource.ts'
import type { KubeClient, ObjectRef } from './client/client.ts'
import { ignoreLostRace } from './errors.ts'

/**
 * Deletes the object only if it has the given UID, and succeeds if that object is already gone. Its dependents are
 * deleted in the background.
 */
export async function deleteExact(client: KubeClient, type: ResourceType, ref: ObjectRef, uid: string): Promise<void> {
  // A `Conflict` is ignored, because it means that the name now belongs to another object, so the one with this UID is gone.
  await ignoreLostRace(() => client.delete(type, ref, { uid, propagationPolicy: 'Background' }))
}
