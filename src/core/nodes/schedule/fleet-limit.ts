/**
 * Limits how many clusters of a fleet are rolling or unhealthy at once. There is no fleet object to lock, so each
 * cluster stores `Starting` in its own status, then reads the others, and only then starts. If two do so at the same
 * time, at least one sees the other. The one whose name sorts later withdraws, and the other waits for that.
 */
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { FleetState } from '../../../api/v1alpha1/rotation-policy.ts'
import { plural } from '../../../base/plural.ts'
import type { NodesObserved } from '../model.ts'
import { lockOf } from '../state/held-cluster.ts'
import { named, type Problem } from '../state/problem.ts'
import { healthOf } from './health-problem.ts'

type Observed = Omit<NodesObserved, 'operation'>

export const storedFleetState = (cluster: ManagedCluster): FleetState =>
  lockOf(cluster) === undefined ? (cluster.status?.policy?.fleetState ?? 'Unknown') : 'Rolling'

/**
 * Returns the lowest `maxUnavailableClusters` in the fleet. An unhealthy cluster has no limit, because it already
 * counts as unavailable, and two such clusters would otherwise block each other's repair.
 */
function limitOf(observed: Observed): number | undefined {
  const { cluster, fleet = [] } = observed
  const limits = [cluster, ...fleet].flatMap(({ spec }) => spec.policy.maxUnavailableClusters ?? [])
  return limits.length === 0 || healthOf(observed) === 'Unhealthy' ? undefined : Math.min(...limits)
}

function limitHold(observed: Observed, counts: (state: FleetState, name: string) => boolean): Problem | undefined {
  const limit = limitOf(observed)
  const others = (observed.fleet ?? []).filter((peer) => counts(storedFleetState(peer), peer.metadata.name))
  if (limit === undefined || others.length < limit) return undefined
  const states = named(others.map((peer) => `${peer.metadata.name} is ${storedFleetState(peer)}`))
  const message = `the fleet allows ${plural(limit, 'cluster')} to be rolling or unhealthy, and ${states}`
  return { reason: NodeReason.FleetLimit, message }
}

/**
 * Returns why a cluster that could otherwise start an operation has to wait for its fleet. `isStarting` says whether
 * its status should announce `Starting` meanwhile.
 */
export function awaitTurn(observed: Observed): (Problem & { readonly isStarting: boolean }) | undefined {
  if (limitOf(observed) === undefined) return undefined
  const { cluster } = observed
  const hasAnnounced = storedFleetState(cluster) === 'Starting'
  const hold = limitHold(observed, (state) => state !== 'Healthy')
  if (hold === undefined)
    return hasAnnounced
      ? undefined
      : { reason: NodeReason.Drifted, message: 'it is next in its fleet', isStarting: true }
  const ahead = limitHold(observed, (state, name) =>
    state === 'Starting' ? name < cluster.metadata.name : state !== 'Healthy',
  )
  return { ...hold, isStarting: hasAnnounced && ahead === undefined }
}

/**
 * Returns why the fleet's limit lets a running operation start no further batch. Clusters in the state `Unknown` do not
 * count, because all are `Unknown` after an operator restart.
 */
export const fleetHold = (observed: Observed): Problem | undefined =>
  limitHold(observed, (state) => state === 'Rolling' || state === 'Unhealthy')
