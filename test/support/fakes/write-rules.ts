/** The rules for a write that all fake API servers share. */
import type { KubeObject } from '../../../src/api/resource.ts'

export interface Fence {
  readonly uid?: string | undefined
  readonly resourceVersion?: string | undefined
}

/** A write without a UID or a version is accepted, as on a real server. */
export function fits({ metadata }: KubeObject, { uid, resourceVersion }: Fence): boolean {
  if (uid !== undefined && uid !== metadata.uid) return false
  return resourceVersion === undefined || resourceVersion === metadata.resourceVersion
}

/** A deleted object is removed once nothing holds it. */
export const isFinalized = ({ metadata }: KubeObject): boolean =>
  metadata.deletionTimestamp !== undefined && !metadata.deletionGracePeriodSeconds && !metadata.finalizers?.length
