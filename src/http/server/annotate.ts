/** Sets annotations on an object. The patch has only a UID precondition, so a concurrent status write causes no conflict. */
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { isKubeError } from '../../kube/errors.ts'

/** Sets the annotations and returns the updated object, or undefined if the object has been deleted. */
export async function annotate<T extends KubeObject>(
  client: KubeClient,
  type: ResourceType<T>,
  object: T,
  annotations: Readonly<Record<string, string>>,
): Promise<T | undefined> {
  const body = { metadata: { uid: object.metadata.uid, annotations } }
  try {
    return await client.patch(type, refOf(object), { type: 'merge', body })
  } catch (error) {
    if (isKubeError(error, 'NotFound')) return undefined
    throw error
  }
}
