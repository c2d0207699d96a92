/** Updates `observedGeneration`. Tools wait for it, even if the new spec needs no work. */
import type { KubeObject } from '../api/resource.ts'

/** Leaves the status alone if it has never been written (a CRD may default it to generation 0), or if the object is being deleted. */
export function acknowledged<S extends { observedGeneration?: number }>({ metadata }: KubeObject, status: S): S {
  const { generation, deletionTimestamp } = metadata
  if (!status.observedGeneration || generation === undefined || deletionTimestamp !== undefined) return status
  return status.observedGeneration === generation ? status : { ...status, observedGeneration: generation }
}
