/** Keeps `status.observedGeneration` current. Tools wait for it after every change of the spec, even one that needs no work. */
import type { KubeObject } from '../api/resource.ts'

/**
 * Returns the status with `observedGeneration` set to the object's generation. The status is returned unchanged if it
 * has never been written (a CRD may default the field to 0), or if the object is being deleted.
 */
export function acknowledged<S extends { observedGeneration?: number }>({ metadata }: KubeObject, status: S): S {
  const { generation, deletionTimestamp } = metadata
  if (!status.observedGeneration || generation === undefined || deletionTimestamp !== undefined) return status
  return status.observedGeneration === generation ? status : { ...status, observedGeneration: generation }
}
