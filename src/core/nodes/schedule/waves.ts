/** Orders the clusters of a fleet into waves: a cluster waits for every cluster with a lower `policy.wave`. */
import type { ConfigMap } from '../../../api/builtin/core.ts'
import { formatDuration, parseDuration } from '../../../api/duration.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { Label } from '../../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { FleetPeer } from '../model.ts'
import { freezeReason, freezesFor } from '../state/freeze.ts'
import { momentOf } from '../state/run-facts.ts'
import type { Hold } from './windows.ts'

const DEFAULT_BAKE_MS = 60_000

export const fleetOf = ({ metadata }: ManagedCluster): string | undefined => metadata.labels?.[Label.fleet] || undefined

export const waveOf = ({ spec }: ManagedCluster): number => spec.policy.wave ?? 0

/** Returns the other clusters of the fleet, earliest wave first, and separately those of earlier waves with their freezes. */
export function fleetFacts(
  cluster: ManagedCluster,
  clusters: readonly ManagedCluster[],
  triggers: readonly ConfigMap[],
): { fleet: ManagedCluster[]; earlierWaves: FleetPeer[] } {
  const name = fleetOf(cluster)
  const fleet = clusters
    .filter((other) => name !== undefined && fleetOf(other) === name && other.metadata.name !== cluster.metadata.name)
    .sort((a, b) => waveOf(a) - waveOf(b) || (a.metadata.name < b.metadata.name ? -1 : 1))
  const earlierWaves = fleet
    .filter((other) => waveOf(other) < waveOf(cluster))
    .map((other) => ({ cluster: other, freezes: freezesFor(other, triggers) }))
  return { fleet, earlierWaves }
}

/**
 * Returns why the cluster must wait for an earlier wave, if it must. It reports a frozen cluster first, then one that
 * is not up to date and healthy, and then the one whose bake time ends last.
 */
export function waveHold(cluster: ManagedCluster, earlier: readonly FleetPeer[], now: number): Hold | undefined {
  const peers = earlier.map((peer) => peer.cluster)
  const bakes = peers.map((peer) => bakeOf(cluster, peer, now)).filter(({ until }) => until > now)
  return [...earlier.flatMap(frozen), ...peers.flatMap(unsettled), ...bakes.sort((a, b) => b.until - a.until)][0]
}

/**
 * Returns why an automatic restart must wait for the restarts of earlier waves, in addition to `waveHold`. Other
 * changes do not wait for restarts, because those may happen every day.
 */
export function restartHold(cluster: ManagedCluster, earlier: readonly FleetPeer[], now: number): Hold | undefined {
  const peers = earlier.map((peer) => peer.cluster)
  const reason = NodeReason.WaveWaiting
  const busy = peers.find(({ status }) => status?.policy?.restarting)
  if (busy !== undefined) return { reason, message: `${describe(busy)} has not finished its restarts` }
  const dueSince = momentOf(cluster.status?.policy?.waiting?.since, now)
  const holds = peers.flatMap((peer) => [
    bakeFrom(cluster, peer, momentOf(peer.status?.policy?.restartedAt, 0)),
    // An OS patch that reaches all clusters at once may be noticed in this cluster first, so earlier waves get a moment to notice it too.
    {
      reason,
      message: `${describe(peer)} goes first if its nodes request a restart too`,
      until: dueSince + Math.min(bakeMsOf(cluster, peer), DEFAULT_BAKE_MS),
    },
  ])
  return holds.filter(({ until }) => until > now).sort((a, b) => b.until - a.until)[0]
}

/** Returns the sum of the bake times that a change spends in the earlier waves before it reaches this cluster. */
export function totalBakeMs(cluster: ManagedCluster, earlier: readonly FleetPeer[]): number {
  const waves = Map.groupBy(earlier, (peer) => waveOf(peer.cluster))
  return [...waves.values()].reduce((sum, wave) => sum + bakeMsOf(cluster, ...wave.map((peer) => peer.cluster)), 0)
}

const bakeMsOf = (...clusters: ManagedCluster[]): number =>
  Math.max(...clusters.map(({ spec }) => parseDuration(spec.policy.bakeTime ?? '') ?? 0)) || DEFAULT_BAKE_MS

const describe = (peer: ManagedCluster): string => `cluster ${peer.metadata.name} of wave ${waveOf(peer)}`

/**
 * Returns a reason to wait if the other cluster is frozen. The freeze's own reason is left out, because readers of this
 * status may have no access to that cluster.
 */
function frozen({ cluster, freezes }: FleetPeer): Hold[] {
  if (freezeReason(cluster, freezes) === undefined) return []
  return [{ reason: NodeReason.WaveFrozen, message: `${describe(cluster)} is frozen` }]
}

function unsettled(peer: ManagedCluster): Hold[] {
  const { observedGeneration, settledSince, reason } = peer.status?.policy ?? {}
  const isCurrent = observedGeneration === peer.metadata.generation && reason !== NodeReason.NoData
  if (isCurrent && settledSince !== undefined) return []
  return [{ reason: NodeReason.WaveWaiting, message: `${describe(peer)} is not up to date and healthy yet` }]
}

/**
 * Returns the wait for an earlier cluster's bake time, which starts no earlier than the change of this cluster's own
 * target. Manifests are applied in any order, and the earlier cluster looks up to date until its own manifest arrives.
 */
function bakeOf(cluster: ManagedCluster, peer: ManagedCluster, now: number): Hold & { readonly until: number } {
  const starts = [peer.status?.policy?.settledSince, cluster.status?.policy?.targetSince]
  return bakeFrom(cluster, peer, Math.max(...starts.map((since) => momentOf(since, now))))
}

function bakeFrom(cluster: ManagedCluster, peer: ManagedCluster, start: number): Hold & { readonly until: number } {
  const bakeMs = bakeMsOf(cluster, peer)
  const until = start + bakeMs
  const message = `${describe(peer)} bakes for ${formatDuration(bakeMs)}, until ${formatTimestamp(until)}`
  return { reason: NodeReason.WaveWaiting, message, until }
}
