/** Finds the workload that a pod belongs to. */
import type { KubeObject } from '../../../api/resource.ts'
import { type Caches, cacheOf } from '../../workload-controllers/engine/caches.ts'
import { controllerRef } from '../../workload-controllers/objects/pods.ts'

/** The length of the longest chain of owners, such as a pod, its ReplicaSet and its Deployment. The limit also stops a cycle of owners. */
const MAX_LINEAGE_LENGTH = 3

/** Returns the object, followed by its controllers as far as they are built-in workloads. */
export function lineageOf(object: KubeObject, caches: Caches, room = MAX_LINEAGE_LENGTH): KubeObject[] {
  const ref = controllerRef(object)
  const owner = ref && cacheOf(caches, ref.kind)?.get(object.metadata.namespace, ref.name)
  return owner === undefined || room === 1 ? [object] : [object, ...lineageOf(owner, caches, room - 1)]
}
