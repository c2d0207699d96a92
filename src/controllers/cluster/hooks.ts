/** Keeps a provider's hooks on the machines for as long as the cluster is registered, and no longer. */
import { Finalizer } from '../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { ClusterState } from '../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import type { Obstacle } from '../../core/nodes/neighbours/unregistration.ts'
import { stateOf } from '../../core/nodes/state/held-cluster.ts'
import { note } from '../../core/nodes/state/step.ts'
import type { Note } from '../../core/plan.ts'
import { hasFinalizer } from '../../kube/finalizers.ts'
import { type Hooks, isProviderError } from '../../providers/provider.ts'
import type { ObservedCluster } from './observe-cluster.ts'

/** A registration that has never seen its machines sets no hooks, so it can be deleted even if the provider refuses everything. */
export const hooksOf = (cluster: ManagedCluster, { link, target }: ObservedCluster): Hooks | undefined =>
  stateOf(cluster) === ClusterState.Created ? undefined : link?.provider.hooks?.(target)

/** IMPORTANT: the finalizer comes before the first hook, or a deletion could leave that hook behind. */
export async function keepHooks(cluster: ManagedCluster, seen: ObservedCluster): Promise<Note[]> {
  const hooks = hooksOf(cluster, seen)
  if (hooks === undefined || seen.target.isDeleted || !hasFinalizer(cluster, Finalizer.managedCluster)) return []
  const { value: waiting, error } = (await seen.link?.keepHooks(hooks)) ?? {}
  if (error?.code === 'Refused')
    return [note(NodeReason.ProviderRefused, `cannot set ${hooks.description}: ${error.message}`, 'Warning')]
  return waiting === undefined || cluster.status?.operation ? [] : [note(NodeReason.Drifted, waiting)]
}

/** The obstacle has no deadline: a hook that nobody removes would block its machine's deletion forever. */
export async function removeHooks(cluster: ManagedCluster, seen: ObservedCluster): Promise<Obstacle | undefined> {
  const hooks = hooksOf(cluster, seen)
  try {
    await hooks?.remove()
    return undefined
  } catch (error) {
    if (!isProviderError(error)) throw error
    const byHand = `to go ahead without Kobe, delete it and the finalizer ${Finalizer.managedCluster} yourself`
    return { message: `cannot remove ${hooks?.description}: ${error.message}; ${byHand}` }
  }
}
