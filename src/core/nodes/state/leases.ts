/**
 * Judges from a node's Lease whether its kubelet is silent, which means that it has missed its renewals.
 * `availability/proof/live-nodes.ts` decides which Leases are read.
 */

import type { LeaseReading } from '../model.ts'
import type { RunFacts } from './run-facts.ts'

/**
 * The number of Lease durations after which a stale Lease is ignored. Kubernetes would have changed the node's Ready
 * condition by then, so that condition decides again.
 */
const MAX_SILENT_DURATIONS = 3

/**
 * Returns since when the node has not renewed its Lease, if that is more than half of the Lease's duration. A slow
 * clock on the node makes a Lease look old, so the result is at most half a duration before Kobe first read that
 * renewal.
 */
function silentSince({ renewedAt, firstReadAt, readAt, durationMs }: LeaseReading): number | undefined {
  return readAt - renewedAt > durationMs / 2 ? Math.max(renewedAt, firstReadAt - durationMs / 2) : undefined
}

/** Returns true if the node's Lease is older than half of its duration, and Kobe is still waiting for a renewal. */
export function isSilent({ observed, now }: RunFacts, name: string): boolean {
  const reading = observed.leases?.get(name)
  const since = reading && silentSince(reading)
  return reading !== undefined && since !== undefined && now - since < MAX_SILENT_DURATIONS * reading.durationMs
}

/**
 * Returns the time of the last Lease renewal of each node outside the batch that has not renewed for a whole Lease
 * duration, or has turned NotReady since its renewals stopped.
 */
export function lostNodes(facts: RunFacts): Map<string, number> {
  const lost = [...(facts.observed.leases ?? [])].flatMap(([name, reading]) => {
    const since = silentSince(reading)
    if (since === undefined || facts.entries.has(name) || !isSilent(facts, name)) return []
    const isLost = reading.readAt - since >= reading.durationMs || facts.byName.get(name)?.node?.ready === false
    return isLost ? [[name, Math.max(reading.renewedAt, reading.firstReadAt - reading.durationMs)] as const] : []
  })
  return new Map(lost)
}
