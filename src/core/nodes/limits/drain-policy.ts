/** The drain policy of a cluster, as the planner takes it. */
import { parseDuration } from '../../../api/duration.ts'
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import type { DrainPolicy } from '../../drain/model.ts'
import { DEFAULT_DRAIN_POLICY } from '../../drain/model.ts'
import { drainTimeoutOf } from '../state/timeouts.ts'

export function drainPolicyOf({ spec }: ManagedCluster): DrainPolicy {
  const { retryInterval, gracePeriodSeconds, deleteEmptyDirData, force, onTimeout } = spec.drain
  return {
    timeoutMs: parseDuration(drainTimeoutOf(spec)) ?? DEFAULT_DRAIN_POLICY.timeoutMs,
    retryIntervalMs: parseDuration(retryInterval) ?? DEFAULT_DRAIN_POLICY.retryIntervalMs,
    gracePeriodSeconds,
    deleteEmptyDirData,
    force,
    onTimeout,
    longJobLabels: spec.drain.waitCompleted?.matchLabels,
  }
}
