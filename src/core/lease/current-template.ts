/** Whether a cluster was built from its pool's current template. */
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'

/** While this returns a cause, `status.currentSpecHash` may be that of an earlier template. */
export function whyTemplateUnknown({ metadata, status }: ClusterPool): string | undefined {
  const unreadable = status?.conditions?.find(({ reason }) => reason === Reason.BootstrapUnreadable)
  if (unreadable !== undefined) return unreadable.message
  const isUnobserved = (status?.observedGeneration ?? Number.POSITIVE_INFINITY) < (metadata.generation ?? 0)
  return isUnobserved ? 'the pool has just been edited' : undefined
}

export const isOfEarlierTemplate = ({ status }: ClusterPool, specHash: string | undefined): boolean =>
  status?.currentSpecHash !== undefined && specHash !== status.currentSpecHash

/** What the holder of such a cluster is told; undefined if it is known to be current. */
export function whyOutdated(pool: ClusterPool, specHash: string | undefined): string | undefined {
  const { name } = pool.metadata
  if (isOfEarlierTemplate(pool, specHash)) {
    const failure = pool.status?.lastFailureReason
    return `it was built from an earlier template of pool ${name}${failure ? `, whose current one fails: ${failure}` : ''}`
  }
  const unknown = whyTemplateUnknown(pool)
  return unknown && `the current template of pool ${name} is not known: ${unknown}`
}
