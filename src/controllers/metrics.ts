/** Defines the operator's metrics. Their names are public and must stay stable. The series of a pool are removed with the pool. */

import type { Registry } from 'prom-client'
import { initSeries } from '../base/init-series.ts'
import type { ControllerMetrics } from '../kube/controller/controller.ts'
import { type MetricMakers, metricMakers, removeSeries } from './metric-makers.ts'

export type OperatorMetrics = Readonly<ReturnType<typeof createOperatorMetrics>>

export function createOperatorMetrics(registry: Registry) {
  const { counter, gauge, histogram } = metricMakers(registry)
  const scrapes = new Set<() => void>()
  const pool = {
    poolSize: gauge(
      'kobe_pool_size',
      'Member counts of a pool. `dimension` is a state, such as `ready` or `leased`, or a configured size, such as `max`.',
      ['profile', 'dimension'],
    ),
    instanceRecycles: counter('kobe_instance_recycles_total', 'Members recycled, by reason.', ['profile', 'reason']),
    instanceCreates: counter('kobe_instance_creates_total', 'Members created, by outcome.', [
      'profile',
      'backend',
      'outcome',
    ]),
    instanceCreateDuration: histogram(
      'kobe_instance_create_duration_seconds',
      'Time from the creation of a member until it is Ready or Failed.',
      {
        labelNames: ['profile', 'backend', 'outcome'],
        buckets: [0.25, 0.5, 1, 5, 15, 30, 60, 120, 300, 600],
      },
    ),
    provisionMethods: counter(
      'kobe_provision_method_total',
      'Members that became Ready, by whether they were built anew (`fresh`) or restored from a snapshot (`restore`).',
      ['profile', 'method'],
    ),
    goldenBackups: counter('kobe_golden_backup_total', 'Snapshots that were saved (`ok`) or not (`error`).', [
      'profile',
      'result',
    ]),
    restoreFailures: counter(
      'kobe_snapshot_restore_failures_total',
      'Members that could not be restored from a snapshot.',
      ['profile'],
    ),
    queueDepth: gauge('kobe_queue_depth', 'Leases that wait for a member.', ['profile']),
    oldestPending: gauge(
      'kobe_lease_oldest_pending_age_seconds',
      'Age of the oldest lease that waits for a member, or 0 if none waits.',
      ['profile'],
      () => {
        for (const update of scrapes) update()
      },
    ),
    leaseQueueWait: histogram(
      'kobe_lease_queue_wait_seconds',
      'Time from the request for a lease until it is bound, is cancelled or expires in the queue.',
      {
        labelNames: ['profile', 'outcome'],
        buckets: [0.05, 0.25, 1, 2.5, 5, 10, 30, 60, 120, 300, 600, 1800],
      },
    ),
    claimBindDuration: histogram(
      'kobe_claim_bind_duration_seconds',
      'Time from the request for a lease until it is Bound.',
      {
        labelNames: ['profile'],
        buckets: [0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30],
      },
    ),
    leaseHold: histogram(
      'kobe_lease_hold_seconds',
      'Time from the binding of a lease until it is released or expires.',
      {
        labelNames: ['profile', 'outcome'],
        buckets: [30, 60, 300, 900, 1800, 3600, 7200, 14400],
      },
    ),
    leaseSeconds: counter(
      'kobe_lease_seconds_total',
      'Time for which leases held their clusters, counted when each lease ends. `team` is one of the first 100 teams that rules name, and otherwise `(other)`.',
      ['profile', 'team'],
    ),
    claims: counter('kobe_claims_total', 'Lease events, such as `created`, `bound` and `extended`.', [
      'profile',
      'event',
    ]),
    verifiedCleanups: counter('kobe_verified_cleanups_total', 'Cleanups of `VerifiedDestroy` leases, by outcome.', [
      'profile',
      'outcome',
    ]),
    consecutiveFailures: gauge('kobe_pool_consecutive_failures', 'Creation failures in a row.', ['profile']),
    upgradeDrifted: gauge('kobe_upgrade_drifted', 'Members that were built from an older template of the pool.', [
      'profile',
    ]),
    addonNotStarted: gauge(
      'kobe_pool_addon_not_started',
      '1 while a workload of an addon fails to start in new members. Otherwise 0, with only the label `profile` set.',
      ['profile', 'addon', 'workload', 'pod', 'reason'],
    ),
  }
  const gauges = [
    pool.poolSize,
    pool.queueDepth,
    pool.oldestPending,
    pool.consecutiveFailures,
    pool.upgradeDrifted,
    pool.addonNotStarted,
  ]
  return {
    ...pool,
    ...processMetrics({ counter, gauge, histogram }),
    /** Calls `update` before each scrape, for `oldestPending`, which changes without any event. Returns a function that stops this. */
    onScrape(update: () => void): () => void {
      scrapes.add(update)
      return () => scrapes.delete(update)
    },
    /** Resets the pool gauges when this replica stops leading, because it cannot keep them current. Counters are kept. */
    clearPoolGauges(): void {
      for (const metric of gauges) metric.reset()
    },
    /** Removes every series of the pool. */
    async forgetPool(profile: string): Promise<void> {
      await Promise.all(Object.values(pool).map((metric) => removeSeries(metric, 'profile', profile)))
    },
  }
}

function processMetrics({ counter, gauge, histogram }: MetricMakers) {
  return {
    reconciliations: counter('kobe_reconciliations_total', 'Reconcile passes by result.', ['controller', 'result']),
    reconcileDuration: histogram('kobe_reconcile_duration_seconds', 'Duration of one reconcile pass.', {
      labelNames: ['controller'],
      buckets: [0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10],
    }),
    workqueueDepth: gauge('kobe_workqueue_depth', 'Objects waiting to be reconciled.', ['controller']),
    invariantViolations: counter(
      'kobe_invariant_violations_total',
      "Failures of the operator's internal consistency checks. Any value above 0 is a bug in Kobe.",
      ['invariant'],
    ),
    leading: gauge('kobe_leading', '1 while this replica of the operator is the leader.', []),
  }
}

export function controllerMetrics(metrics: OperatorMetrics, controller: string): ControllerMetrics {
  const results = ['success', 'requeue', 'conflict', 'error']
  initSeries(metrics.reconciliations, { controller: [controller], result: results })
  return {
    reconciled(result, seconds) {
      metrics.reconciliations.inc({ controller, result })
      metrics.reconcileDuration.observe({ controller }, seconds)
    },
    queueDepth: (depth) => metrics.workqueueDepth.set({ controller }, depth),
  }
}
