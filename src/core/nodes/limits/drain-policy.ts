/** Converts a ManagedCluster's drain settings into the policy that the drain planner takes. */

import { parseDuration } from '../../../api/duration.ts'
import { DRAIN_TIMEOUT_SETTING } from '../../../api/v1alpha1/cloudstack-settings.ts'
import { lastAttempts } from '../../drain/last-attempts.ts'
import { DEFAULT_DRAIN_POLICY, type DrainPolicy } from '../../drain/model.ts'
import type { NodesObserved } from '../model.ts'
import { profileOf } from '../state/profile.ts'
import { nodeTimeoutMs } from '../state/run-facts.ts'
import { drainTimeoutOf } from '../state/timeouts.ts'

export function drainPolicyOf(
  observed: Pick<NodesObserved, 'cluster' | 'operation' | 'capabilities' | 'scheduling'>,
): DrainPolicy {
  const { spec } = observed.cluster
  const { retryInterval, gracePeriodSeconds, deleteEmptyDirData, force, onTimeout } = spec.drain
  const timeoutMs = parseDuration(drainTimeoutOf(spec)) ?? DEFAULT_DRAIN_POLICY.timeoutMs
  // A timeout that the user has chosen is never extended. It counts as chosen if it differs from the default or is set
  // in the CloudStack configuration.
  const isChosen =
    timeoutMs !== DEFAULT_DRAIN_POLICY.timeoutMs || spec.provider.cloudstack?.configuration?.[DRAIN_TIMEOUT_SETTING]
  return {
    timeoutMs,
    maxTimeoutMs: isChosen || onTimeout === 'Force' ? undefined : Math.max(timeoutMs, nodeTimeoutMs({ spec }) / 2),
    retryIntervalMs: parseDuration(retryInterval) ?? DEFAULT_DRAIN_POLICY.retryIntervalMs,
    gracePeriodSeconds,
    deleteEmptyDirData,
    force,
    driver: profileOf(observed).words.remediesFor,
    onTimeout,
    longJobLabels: spec.drain.waitCompleted?.matchLabels,
    lastAttempts: observed.scheduling && lastAttempts(observed.scheduling),
  }
}
