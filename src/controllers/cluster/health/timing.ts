/** Decides when a health check runs, how long it may take, and when its result is stale. */

import { parseDuration } from '../../../api/duration.ts'
import type { NodeHealthCheck } from '../../../api/v1alpha1/health-check.ts'
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import type { Verdict } from './reported.ts'
import { APART_MS, type CheckState } from './state.ts'

/** A result is stale once the next one is overdue by this much. */
const STALE_MS = 15_000
/**
 * A result is reported as Unknown in the status once the next one is overdue by this much. This is longer than
 * `STALE_MS`, because an idle cluster is checked only every 30 s.
 */
const STALE_REPORT_MS = 60_000
const TIMEOUT_MS = 10_000
const JOB_TIMEOUT_MS = 300_000
const JOB_EVERY_MS = 60_000

/**
 * Reports whether a rollout, upgrade or scaling operation is running. Job checks run only then, so starting or stopping
 * a whole cluster does not wait for a Job.
 */
export function changesNodes({ status }: ManagedCluster): boolean {
  const { type, outcome } = status?.operation ?? {}
  return outcome === undefined && (type === 'Rollout' || type === 'Upgrade' || type === 'Scale')
}

export const everyMs = ({ job: block }: NodeHealthCheck): number =>
  block === undefined ? APART_MS : (parseDuration(block.every) ?? JOB_EVERY_MS)

export function timeoutMs({ type, timeout }: NodeHealthCheck): number {
  const otherwise = type === 'job' ? JOB_TIMEOUT_MS : TIMEOUT_MS
  return timeout === undefined ? otherwise : (parseDuration(timeout) ?? otherwise)
}

export const isStale = (check: NodeHealthCheck, ageMs: number): boolean =>
  ageMs > everyMs(check) + timeoutMs(check) + STALE_MS

/** Returns the result that a check shows in `status.healthChecks`. */
export function verdictOf(check: NodeHealthCheck, cluster: ManagedCluster, { last }: CheckState, now: number): Verdict {
  if (check.type === 'job' && !changesNodes(cluster))
    return { result: 'Unknown', message: 'its Job runs only while an operation changes nodes' }
  if (last === undefined) return { result: 'Unknown', message: 'no result yet' }
  if (now - last.at > everyMs(check) + timeoutMs(check) + STALE_REPORT_MS)
    return { result: 'Unknown', message: 'no recent result' }
  return last.failure === undefined ? { result: 'Passing' } : { result: 'Failing', message: last.failure }
}
