/** Updates a pool's metrics: the gauges from its status, and the counters of recycled members. */

import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterPool, PoolStatus } from '../../api/v1alpha1/cluster-pool.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { initSeries } from '../../base/init-series.ts'
import { RECEIPT_STATES } from '../../core/cleanup/receipt.ts'
import { RECYCLE_REASONS } from '../../core/instance/recycle-reason.ts'
import type { PoolAction } from '../../core/pool/action.ts'
import { failingWorkload } from '../../core/pool/addon-notice.ts'
import { gatherFacts } from '../../core/pool/gather-facts.ts'
import type { PoolObserved } from '../../core/pool/observed.ts'
import { optionsInForce } from '../../core/pool/resolve-options.ts'
import type { OperatorMetrics } from '../metrics.ts'

export function observePoolMetrics(metrics: OperatorMetrics, pool: ClusterPool, status: PoolStatus): void {
  const profile = pool.metadata.name
  const options = optionsInForce({ ...pool, status })
  const sizes = {
    desired: options.warm,
    min: options.warm,
    max: options.ceiling,
    creating: status.creating,
    ready: status.ready,
    leased: status.leased,
    unhealthy: status.unhealthy,
    recycling: status.recycling,
    quarantined: status.quarantined,
  }
  for (const [dimension, value] of Object.entries(sizes)) metrics.poolSize.set({ profile, dimension }, value)
  initSeries(metrics.instanceRecycles, { profile: [profile], reason: RECYCLE_REASONS })
  initSeries(metrics.instanceCreates, {
    profile: [profile],
    backend: [pool.spec.backend.type],
    outcome: ['ready', 'failed'],
  })
  initSeries(metrics.claims, { profile: [profile], event: ['created', 'bound', 'extended', 'released', 'expired'] })
  initSeries(metrics.verifiedCleanups, { profile: [profile], outcome: RECEIPT_STATES })
  if (status.snapshot !== undefined) {
    initSeries(metrics.goldenBackups, { profile: [profile], result: ['ok', 'error'] })
    initSeries(metrics.restoreFailures, { profile: [profile] })
  }
  initSeries(metrics.provisionMethods, { profile: [profile], method: ['fresh', 'restore'] })
  metrics.queueDepth.set({ profile }, status.queueDepth)
  metrics.consecutiveFailures.set({ profile }, status.consecutiveFailures)
  metrics.upgradeDrifted.set({ profile }, status.drifted ?? 0)
}

/**
 * Maintains the gauge `kobe_pool_addon_not_started`. Each pool has one series, so the previous series is removed when a
 * label such as the pod or the reason changes.
 */
export function createFailingAddonGauge({ addonNotStarted }: OperatorMetrics) {
  const shown = new Map<string, Record<'profile' | 'addon' | 'workload' | 'pod' | 'reason', string>>()
  const forget = (profile: string): void => {
    const labels = shown.get(profile)
    if (labels !== undefined) addonNotStarted.remove(labels)
    shown.delete(profile)
  }
  return {
    forget,
    observe(observed: PoolObserved, now: number): void {
      const profile = observed.pool.metadata.name
      forget(profile)
      const mayFail =
        observed.pool.status?.trial?.workload ||
        observed.instances.some(({ status }) => status?.workloads?.notStarted.length)
      const failing = mayFail ? failingWorkload(gatherFacts(observed, now))?.workload : undefined
      const { addon = '', workload = '', pod = '', reason = failing ? 'NotReady' : '' } = failing ?? {}
      const labels = { profile, addon, workload, pod, reason }
      shown.set(profile, labels)
      addonNotStarted.set(labels, failing ? 1 : 0)
    },
  }
}

/**
 * Counts a recycled member in the metrics. A golden member, which exists only to be saved as a snapshot, is counted
 * only if its snapshot failed.
 */
export function countRecycle(
  metrics: OperatorMetrics,
  { spec, status }: ClusterInstance,
  { reason, cause }: Extract<PoolAction, { kind: 'RecycleInstance' }>,
): void {
  const profile = spec.poolRef?.name ?? ''
  const { golden, restore } = status ?? {}
  if (golden === undefined) metrics.instanceRecycles.inc({ profile, reason })
  else if (cause === Reason.SnapshotFailed && !golden.savedAt) metrics.goldenBackups.inc({ profile, result: 'error' })
  if (restore && (reason === 'unhealthy' || reason === 'stuck_creating')) metrics.restoreFailures.inc({ profile })
}
