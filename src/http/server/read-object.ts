/** Reads an object by a caller-supplied name. */
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import type { KubeClient, ObjectRef } from '../../kube/client/client.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'

/** Invalid names are never sent to the API server. */
export const OBJECT_NAME = /^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/

/** Undefined if it does not exist. */
export async function readObject<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  ref: ObjectRef,
): Promise<T | undefined> {
  if (!OBJECT_NAME.test(ref.name)) return undefined
  return await getIfPresent(client, type, ref)
}
