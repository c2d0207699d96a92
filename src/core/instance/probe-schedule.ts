/**
 * Schedules health probes. Each member is probed once per interval at its own offset, so that the probes of many
 * members do not come in a burst.
 */

import { fnv1a32 } from '../../base/fnv.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { ProbeEvidence } from './observed.ts'

export interface ProbePolicy {
  readonly intervalMs: number
  /** The number of consecutive failed probes at which the member is recycled. */
  readonly failureThreshold: number
}

/** The policy for a pool that configures no health check, so that its members are still probed. */
export const DEFAULT_PROBE_POLICY: ProbePolicy = { intervalMs: 30_000, failureThreshold: 3 }

/**
 * Returns the member's first probe time later than `after`. Probe times are one interval apart, at an offset derived
 * from the member's UID.
 */
export function nextProbeAt(uid: string, intervalMs: number, after: number): number {
  const offset = fnv1a32(uid) % intervalMs
  return Math.floor((after - offset) / intervalMs) * intervalMs + offset + intervalMs
}

/**
 * Builds the evidence for a probe result. `before` is the previous number of consecutive failures; after an operator
 * restart, the caller takes it from the status.
 */
export function foldProbe(
  before: number,
  result: { readonly healthy: boolean; readonly message?: string },
  at: number,
): ProbeEvidence {
  return omitUndefined({
    healthy: result.healthy,
    failuresInARow: result.healthy ? 0 : before + 1,
    at,
    message: result.message,
  })
}
