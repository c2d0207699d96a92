/**
 * Defines the rules under which a round runs. Every cluster of the file stores them, so that an older checkout, or a
 * kubeconfig with other names, cannot weaken them before the round has ended.
 */

import { formatDuration } from '../../../api/duration.ts'
import type { ClusterName, Wave } from './round.ts'

export interface GatedCluster extends ClusterName {
  /** The index of its wave. */
  readonly wave: number
  readonly bakeMs: number
  readonly needsApproval: boolean
}

export interface Gate {
  /** It grows with each change, so that the clusters agree on the latest gate. */
  readonly revision: number
  /** It is empty once the round has ended. */
  readonly clusters: readonly GatedCluster[]
  readonly checks: number
}

export const gatedClusters = (waves: readonly Wave[], clusters: readonly ClusterName[]): GatedCluster[] =>
  waves.flatMap(({ contexts, bakeMs, needsApproval = false }, wave) =>
    clusters.flatMap((one) => (contexts.includes(one.context) ? { ...one, wave, bakeMs, needsApproval } : [])),
  )

/** The ID goes first, because two contexts may have swapped their names. A cluster that is rebuilt keeps only its name. */
const successorOf = ({ id, context }: GatedCluster, { clusters }: Gate): GatedCluster | undefined =>
  clusters.find((one) => id !== undefined && one.id === id) ?? clusters.find((one) => one.context === context)

function weakeningsOf(before: GatedCluster, stored: Gate, present: Gate): string[] {
  const { context } = before
  const now = successorOf(before, present)
  const later = stored.clusters.filter(({ wave }) => wave > before.wave)
  if (now === undefined) return [`${context} is missing`]
  const overtaking = later.find((one) => (successorOf(one, present)?.wave ?? Number.POSITIVE_INFINITY) <= now.wave)
  const isSwapped = now.context !== context && stored.clusters.some((one) => one.context === now.context)
  return [
    isSwapped && `the context ${now.context} now leads to the cluster that was ${context}`,
    overtaking && `the cluster that was ${overtaking.context} no longer waits for the one that was ${context}`,
    later.length > 0 && now.bakeMs < before.bakeMs && `${context} no longer bakes for ${formatDuration(before.bakeMs)}`,
    before.needsApproval && !now.needsApproval && `${context} no longer needs an approval`,
  ].filter((text) => typeof text === 'string')
}

/**
 * Returns in which ways the present gate lets through what the stored one has held. If the file's clusters know no
 * unfinished round, only a cluster that is missing can have one.
 */
export function weakenings(stored: Gate | undefined, present: Gate, isOpen: boolean): string[] {
  if (stored === undefined || stored.clusters.length === 0) return []
  if (!isOpen && stored.clusters.every((one) => successorOf(one, present))) return []
  return [
    ...stored.clusters.flatMap((one) => weakeningsOf(one, stored, present)),
    ...(present.checks < stored.checks ? ['a check of healthyIf or nextIf is missing'] : []),
  ]
}
