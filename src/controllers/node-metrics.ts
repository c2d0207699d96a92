/**
 * Defines the metrics of managed clusters. Label values are names of ManagedClusters, node groups, health checks and
 * receivers, or come from fixed sets; a node's name is never a label. The series of a cluster are removed with it.
 * Gauges are reset when this replica stops leading, because it cannot keep them current.
 */
import type { Registry } from 'prom-client'
import { OPERATION_OUTCOMES, OPERATION_TYPES } from '../api/v1alpha1/node-phases.ts'
import { initSeries } from '../base/init-series.ts'
import { type MetricMakers, metricMakers, removeSeries } from './metric-makers.ts'

const STEP_BUCKETS = [0.1, 0.5, 1, 5, 15, 30, 60, 120, 300, 600, 1800, 3600]
const CHECK_BUCKETS = [0.001, 0.005, 0.025, 0.1, 0.5, 1, 2.5, 5, 10, 60, 300]

const CLUSTER = ['cluster', 'managed_cluster'] as const

/**
 * Returns the labels that name a ManagedCluster. `managed_cluster` repeats the name, because some collectors, such as
 * Google's, overwrite `cluster` with the name of the host cluster.
 */
export const named = (cluster: string) => ({ cluster, managed_cluster: cluster })

export type NodeMetrics = ReturnType<typeof createNodeMetrics>

/** Registers the metrics of managed clusters. `onScrape` is called before a scrape reads the metrics that grow with time. */
export function createNodeMetrics(registry: Registry, onScrape: () => void = () => undefined) {
  const makers = metricMakers(registry)
  const gauges = clusterGauges(makers, onScrape)
  const counters = clusterCounters(makers, onScrape)
  const checks = makers.counter('kobe_health_checks_total', 'Results of health checks: `passed` or `failed`.', [
    'type',
    'result',
  ])
  const histograms = durations(makers)
  for (const outcome of ['drained', 'skipped', 'failed']) histograms.drainDuration.zero({ outcome })
  for (const outcome of ['done', 'failed']) histograms.batchDuration.zero({ outcome })
  return {
    ...gauges,
    ...counters,
    ...histograms,
    checks,
    initCluster(cluster: string, checkTypes: readonly string[], receivers: readonly string[] = []): void {
      const names = { cluster: [cluster], managed_cluster: [cluster] }
      initSeries(counters.notifications, {
        ...names,
        receiver: receivers,
        result: ['sent', 'failed', 'rejected'],
      })
      initSeries(counters.ended, { ...names, type: OPERATION_TYPES, phase: OPERATION_OUTCOMES })
      initSeries(counters.evictions, { ...names, result: ['accepted', 'refused', 'failed'] })
      initSeries(counters.frozenSeconds, names)
      initSeries(checks, { type: checkTypes, result: ['passed', 'failed'] })
    },
    clearGauges(): void {
      for (const metric of Object.values(gauges)) metric.reset()
    },
    async forgetCluster(cluster: string): Promise<void> {
      const metrics = [...Object.values(gauges), ...Object.values(counters)]
      await Promise.all(metrics.map((metric) => removeSeries(metric, 'cluster', cluster)))
    },
  }
}

function clusterGauges({ gauge }: MetricMakers, onScrape: () => void) {
  const ofGroup = (name: string, help: string) => gauge(name, help, [...CLUSTER, 'group'])
  return {
    clusterState: gauge('kobe_cluster_state', '1 for the state that a ManagedCluster is in, 0 for the others.', [
      ...CLUSTER,
      'state',
    ]),
    autoFrozen: gauge(
      'kobe_cluster_auto_frozen',
      '1 while the cluster has a freeze that Kobe itself set after a failure.',
      [...CLUSTER],
    ),
    nodes: ofGroup('kobe_cluster_nodes', 'Nodes of a group.'),
    outOfDate: ofGroup('kobe_cluster_nodes_out_of_date', 'Nodes of a group that differ from its settings.'),
    unavailable: ofGroup('kobe_cluster_nodes_unavailable', 'Unavailable nodes of a group, whatever the cause.'),
    budget: ofGroup('kobe_cluster_nodes_unavailable_budget', 'Nodes of a group that may be unavailable at a time.'),
    waiting: gauge('kobe_cluster_nodes_waiting', 'Nodes whose automatic restart or update is due.', [...CLUSTER]),
    waitingSeconds: gauge(
      'kobe_cluster_nodes_waiting_seconds',
      'How long the cluster has had nodes that wait for an automatic restart or update, or 0 if it has none.',
      [...CLUSTER],
      onScrape,
    ),
    blocked: gauge(
      'kobe_cluster_work_blocked',
      '1 while automatic restarts or updates are due, but no node has been finished for a whole maintenance window or for `policy.blockedAfter`.',
      [...CLUSTER],
    ),
    operations: gauge('kobe_node_operations', 'NodeOperations, by phase.', [...CLUSTER, 'phase']),
    steps: gauge('kobe_node_operation_nodes', 'Nodes of the current batch, by step.', [...CLUSTER, 'step']),
    checkPassing: gauge('kobe_health_check_passing', '1 if the check last passed, otherwise 0.', [...CLUSTER, 'check']),
  }
}

function clusterCounters({ counter }: MetricMakers, onScrape: () => void) {
  return {
    ended: counter('kobe_node_operations_ended_total', 'Finished operations, by outcome.', [
      ...CLUSTER,
      'type',
      'phase',
    ]),
    evictions: counter(
      'kobe_node_evictions_total',
      'Requests to evict or delete a pod during drains, by result: `accepted`, `refused` (429) or `failed`.',
      [...CLUSTER, 'result'],
    ),
    notifications: counter(
      'kobe_notifications_total',
      'Attempts to deliver a notification: `sent`, `failed` (retried) or `rejected` (dropped).',
      [...CLUSTER, 'receiver', 'result'],
    ),
    frozenSeconds: counter(
      'kobe_node_operation_frozen_seconds_total',
      'Time that operations spent frozen.',
      [...CLUSTER],
      onScrape,
    ),
  }
}

function durations({ histogram }: MetricMakers) {
  return {
    stepDuration: histogram('kobe_node_step_duration_seconds', 'Time that a node spent in one step.', {
      labelNames: ['step'],
      buckets: STEP_BUCKETS,
    }),
    drainDuration: histogram(
      'kobe_node_drain_duration_seconds',
      'How long the drain of a node took: `drained`, `skipped` or `failed`.',
      { labelNames: ['outcome'], buckets: STEP_BUCKETS },
    ),
    batchDuration: histogram(
      'kobe_node_batch_duration_seconds',
      'How long a batch of nodes took from start to end, by outcome: `done` or `failed`.',
      { labelNames: ['outcome'], buckets: STEP_BUCKETS },
    ),
    checkDuration: histogram('kobe_health_check_duration_seconds', 'How long one health check took.', {
      labelNames: ['type'],
      buckets: CHECK_BUCKETS,
    }),
  }
}
