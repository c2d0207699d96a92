/** When a member is probed: once per interval, at an offset of its own, so that probes of many members never come in a burst. */

import { fnv1a32 } from '../../base/fnv.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { ProbeEvidence } from './observed.ts'

export interface ProbePolicy {
  readonly intervalMs: number
  /** Failures in a row at which the member is recycled. */
  readonly failureThreshold: number
}

/** Applies when a pool configures no health check, so that its members are still probed. */
export const DEFAULT_PROBE_POLICY: ProbePolicy = { intervalMs: 30_000, failureThreshold: 3 }

/** The first slot of the member after `after`. Slots lie one interval apart, at an offset drawn from the UID. */
export function nextProbeAt(uid: string, intervalMs: number, after: number): number {
  const offset = fnv1a32(uid) % intervalMs
  return Math.floor((after - offset) / intervalMs) * intervalMs + offset + intervalMs
}

/** Adds a probe result to the evidence. After a restart, `before` falls back to the failure count in the status. */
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
