/**
 * Recognizes members that this operator must leave alone, such as those that a newer release created before a rollback.
 * The operator can neither check nor destroy their clusters, and deleting their ClusterInstances would leak the
 * clusters.
 */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import { INSTANCE_PHASES } from '../../api/v1alpha1/phases.ts'

/** The set of backend types that this operator supports. */
export type BackendSet = Pick<ReadonlySet<string>, 'has'>

/**
 * Returns why this operator cannot manage the member and what to do, or undefined if it can. Without `backends`, any backend is accepted.
 */
export function whyUnmanaged({ spec, status }: ClusterInstance, backends?: BackendSet): string | undefined {
  if (status === undefined) return undefined
  const { phase = 'Creating', createdWith, provisioned, specHash } = status
  if (!INSTANCE_PHASES.includes(phase)) return leftAlone(`its phase ${phase} is unknown to this operator`)
  // A member for which nothing has been provisioned yet has no cluster that could leak.
  if (createdWith === undefined && specHash === undefined && !provisioned) return undefined
  const type = (createdWith?.backend ?? spec.backend)?.type
  if (type === undefined || (createdWith?.cluster ?? spec.cluster) === undefined)
    return leftAlone('status.createdWith is missing or incomplete')
  return backends?.has(type) === false ? leftAlone(`this operator has no backend ${type}`) : undefined
}

const leftAlone = (why: string): string =>
  `left untouched because ${why}. Run the Kobe version and CRDs that created it, or clean up its cluster yourself, delete the ClusterInstance and remove its finalizer`
