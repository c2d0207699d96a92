/** Deletes one object by UID; its dependents follow in the background. */
import type { ResourceType } from '../api/resource.ts'
import type { KubeClient, ObjectRef } from './client/client.ts'
import { ignoreLostRace } from './errors.ts'

/** Succeeds if it is gone already. */
export async function deleteExact(client: KubeClient, type: ResourceType, ref: ObjectRef, uid: string): Promise<void> {
  // A conflict means that the name has passed to another object.
  await ignoreLostRace(() => client.delete(type, ref, { uid, propagationPolicy: 'Background' }))
}
