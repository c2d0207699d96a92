/**
 * Sets a provider's hooks on the cluster's machines, and removes them when the ManagedCluster is deleted. A hook is an
 * annotation that keeps Cluster API from draining a Machine until Kobe has done so.
 */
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

/**
 * Returns the provider's hooks for a cluster. A cluster in state Created has never seen its machines and gets no hooks,
 * so it can be deleted even if the provider refuses every request.
 */
export const hooksOf = (cluster: ManagedCluster, { link, target }: ObservedCluster): Hooks | undefined =>
  stateOf(cluster) === ClusterState.Created ? undefined : link?.provider.hooks?.(target)

/**
 * Sets the provider's hooks on the machines, and returns notes about any problem.
 * IMPORTANT: no hook is set until the ManagedCluster has its finalizer. Otherwise, deleting the cluster could leave a
 * hook behind.
 */
export async function keepHooks(cluster: ManagedCluster, seen: ObservedCluster): Promise<Note[]> {
  const hooks = hooksOf(cluster, seen)
  if (hooks === undefined || seen.target.isDeleted || !hasFinalizer(cluster, Finalizer.managedCluster)) return []
  const { value: waiting, error } = (await seen.link?.keepHooks(hooks)) ?? {}
  if (error?.code === 'Refused')
    return [note(NodeReason.ProviderRefused, `cannot set ${hooks.description}: ${error.message}`, 'Warning')]
  return waiting === undefined || cluster.status?.operation ? [] : [note(NodeReason.Drifted, waiting)]
}

/**
 * Removes the provider's hooks from the machines. If that fails, returns an obstacle without a deadline, so the
 * ManagedCluster stays: a hook that is left behind would block its machine's deletion forever.
 */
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
