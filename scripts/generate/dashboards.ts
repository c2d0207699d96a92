/**
 * The chart's Grafana dashboards. Gauges are read with `max`, because two replicas can report one while the leader changes.
 * Counters are summed, because each event is counted by one replica.
 */
import type { Generator } from './generated-files.ts'

const FOLDER = 'deploy/chart/monitoring/dashboards'

interface Panel {
  readonly title: string
  readonly description: string
  /** Maps a legend to its query. */
  readonly queries: Readonly<Record<string, string>>
  readonly unit?: 's' | 'reqps'
  /** Shows only the current value, in the top row. */
  readonly isStat?: boolean
}

interface Dashboard {
  readonly uid: string
  readonly title: string
  /** The label that users filter by, its name on the screen, and a metric that has all its values. */
  readonly filter: readonly [label: string, title: string, metric: string]
  readonly panels: readonly Panel[]
}

const JOB = 'job="$job"'
const POOL = `${JOB}, profile=~"$profile"`
const CLUSTER = `${JOB}, managed_cluster=~"$managed_cluster"`

const total = (by: string, series: string): string => `sum(max by (${by}) (${series}))`
const totalBy = (label: string, per: string, series: string): string =>
  `sum by (${label}) (max by (${per}, ${label}) (${series}))`
const rate = (by: string, series: string): string => `sum by (${by}) (rate(${series}[$__rate_interval]))`
const perMinute = (by: string, series: string): string => `60 * ${rate(by, series)}`
const p95 = (by: string, buckets: string): string => `histogram_quantile(0.95, ${rate(`${by}, le`, buckets)})`
const members = (dimension: string): string => `kobe_pool_size{${POOL}, dimension="${dimension}"}`
const stat = (title: string, description: string, query: string): Panel => ({
  title,
  description,
  queries: { [title]: query },
  isStat: true,
})

const POOLS: readonly Panel[] = [
  stat('Ready', 'Members that can be leased now.', total('profile', members('ready'))),
  stat('Leased', 'Members in use.', total('profile', members('leased'))),
  stat('Waiting', 'Leases that wait for a member.', total('profile', `kobe_queue_depth{${POOL}}`)),
  stat('Quarantined', 'Members whose cleanup is not verified.', total('profile', members('quarantined'))),
  {
    title: 'Members',
    description: 'Members by state, and the most that the pools may have.',
    queries: {
      '{{dimension}}': totalBy(
        'dimension',
        'profile',
        `kobe_pool_size{${POOL}, dimension=~"ready|leased|creating|recycling|unhealthy|quarantined"}`,
      ),
      limit: total('profile', members('max')),
    },
  },
  {
    title: 'Ready members and queues',
    description: 'A pool whose queue grows while it has no Ready member is too small or cannot create members.',
    queries: {
      '{{profile}} ready': `max by (profile) (${members('ready')})`,
      '{{profile}} waiting': `max by (profile) (kobe_queue_depth{${POOL}})`,
    },
  },
  {
    title: 'Wait for a lease, 95th percentile',
    description: 'From the request until the lease is bound, expires or is cancelled.',
    queries: { '{{profile}}': p95('profile', `kobe_lease_queue_wait_seconds_bucket{${POOL}}`) },
    unit: 's',
  },
  {
    title: 'Leases per minute',
    description: 'Leases that were bound, released or expired.',
    queries: { '{{event}}': perMinute('event', `kobe_claims_total{${POOL}, event=~"bound|released|expired"}`) },
  },
  {
    title: 'Cluster hours by team',
    description: 'Of the leases that ended in the 30 days before each point.',
    queries: { '{{team}}': `sum by (team) (increase(kobe_lease_seconds_total{${POOL}}[30d])) / 3600` },
  },
  {
    title: 'Time to create a member, 95th percentile',
    description: 'From creation to Ready.',
    queries: {
      '{{profile}}': p95('profile', `kobe_instance_create_duration_seconds_bucket{${POOL}, outcome="ready"}`),
    },
    unit: 's',
  },
  {
    title: 'Creation failures in a row',
    description: 'The count returns to 0 when a member becomes Ready or the template changes.',
    queries: { '{{profile}}': `max by (profile) (kobe_pool_consecutive_failures{${POOL}})` },
  },
  {
    title: 'Outdated members',
    description: 'A rolling upgrade brings this to 0. Leased members are replaced when their leases end.',
    queries: { '{{profile}}': `max by (profile) (kobe_upgrade_drifted{${POOL}})` },
  },
  {
    title: 'Recycled members per minute',
    description: 'By reason.',
    queries: { '{{reason}}': perMinute('reason', `kobe_instance_recycles_total{${POOL}}`) },
  },
  {
    title: 'API requests',
    description: 'Of all pools and replicas, by status.',
    queries: { '{{status}}': rate('status', `kobe_http_requests_total{${JOB}, route=~"/v1/.*"}`) },
    unit: 'reqps',
  },
  {
    title: 'Failed reconcile passes per minute',
    description: 'Of all controllers. The log of the leader has the errors.',
    queries: { '{{controller}}': perMinute('controller', `kobe_reconciliations_total{${JOB}, result="error"}`) },
  },
]

const nodes = (metric: string): string => total('managed_cluster, group', `${metric}{${CLUSTER}}`)
const byGroup = (metric: string): string => `max by (managed_cluster, group) (${metric}{${CLUSTER}})`

const NODES: readonly Panel[] = [
  stat('Nodes', 'Nodes of the managed clusters.', nodes('kobe_cluster_nodes')),
  stat('Outdated', 'Nodes that differ from their settings.', nodes('kobe_cluster_nodes_out_of_date')),
  stat('Unavailable', 'Nodes that are unavailable, whatever the cause.', nodes('kobe_cluster_nodes_unavailable')),
  stat(
    'Frozen by Kobe',
    'Clusters frozen after a failure.',
    total('managed_cluster', `kobe_cluster_auto_frozen{${CLUSTER}}`),
  ),
  {
    title: 'Cluster states',
    description: 'A line is drawn while the cluster is in that state.',
    queries: {
      '{{managed_cluster}} {{state}}': `max by (managed_cluster, state) (kobe_cluster_state{${CLUSTER}}) > 0`,
    },
  },
  {
    title: 'Open operations',
    description: 'By phase.',
    queries: {
      '{{phase}}': totalBy(
        'phase',
        'managed_cluster',
        `kobe_node_operations{${CLUSTER}, phase=~"Pending|Running|Frozen"}`,
      ),
    },
  },
  {
    title: 'Outdated nodes',
    description: 'A rollout brings this to 0.',
    queries: { '{{managed_cluster}}/{{group}}': byGroup('kobe_cluster_nodes_out_of_date') },
  },
  {
    title: 'Waiting nodes',
    description: 'Nodes whose automatic restart or update is due.',
    queries: { '{{managed_cluster}}': `max by (managed_cluster) (kobe_cluster_nodes_waiting{${CLUSTER}})` },
  },
  {
    title: 'Waiting time',
    description: 'How long some node has been waiting.',
    queries: { '{{managed_cluster}}': `max by (managed_cluster) (kobe_cluster_nodes_waiting_seconds{${CLUSTER}})` },
    unit: 's',
  },
  {
    title: 'Unavailable nodes and budgets',
    description: 'A rollout takes no further node of a group that has used its budget.',
    queries: {
      '{{managed_cluster}}/{{group}}': byGroup('kobe_cluster_nodes_unavailable'),
      '{{managed_cluster}}/{{group}} budget': byGroup('kobe_cluster_nodes_unavailable_budget'),
    },
  },
  {
    title: 'Nodes by step',
    description: 'The nodes of the current batches.',
    queries: { '{{step}}': totalBy('step', 'managed_cluster', `kobe_node_operation_nodes{${CLUSTER}}`) },
  },
  {
    title: 'Time in a step, 95th percentile',
    description: 'Of all clusters.',
    queries: { '{{step}}': p95('step', `kobe_node_step_duration_seconds_bucket{${JOB}}`) },
    unit: 's',
  },
  {
    title: 'Evictions per minute',
    description: 'Refused evictions usually wait for a PodDisruptionBudget.',
    queries: { '{{result}}': perMinute('result', `kobe_node_evictions_total{${CLUSTER}}`) },
  },
  {
    title: 'Health checks',
    description: '1 if the check passed when it last ran.',
    queries: {
      '{{managed_cluster}}/{{check}}': `max by (managed_cluster, check) (kobe_health_check_passing{${CLUSTER}})`,
    },
  },
  {
    title: 'Operations that ended in the last hour',
    description: 'By outcome.',
    queries: { '{{phase}}': `round(sum by (phase) (increase(kobe_node_operations_ended_total{${CLUSTER}}[1h])))` },
  },
]

const DASHBOARDS: readonly Dashboard[] = [
  { uid: 'kobe-pools', title: 'Kobe / Pools and leases', filter: ['profile', 'Pool', 'kobe_pool_size'], panels: POOLS },
  {
    uid: 'kobe-nodes',
    title: 'Kobe / Node operations',
    filter: ['managed_cluster', 'Managed cluster', 'kobe_cluster_state'],
    panels: NODES,
  },
]

export const dashboards: Generator = {
  name: 'dashboards',
  owns: [FOLDER],
  run: () =>
    new Map(DASHBOARDS.map((one) => [`${FOLDER}/${one.uid}.json`, `${JSON.stringify(dashboardOf(one), null, 2)}\n`])),
}

const datasource = { type: 'prometheus', uid: '$datasource' }

function dashboardOf({ uid, title, filter: [label, labelTitle, metric], panels }: Dashboard): object {
  // `refresh: 2` reloads the values when the time range changes.
  const variable = { type: 'query', datasource, refresh: 2, sort: 1 }
  const all = { multi: true, includeAll: true, allValue: '.+', current: { text: 'All', value: '$__all' } }
  const stats = panels.filter(({ isStat }) => isStat).length
  return {
    uid,
    title,
    tags: ['kobe'],
    schemaVersion: 39,
    editable: false,
    graphTooltip: 1,
    refresh: '1m',
    time: { from: 'now-6h', to: 'now' },
    links: [{ type: 'dashboards', title: 'Kobe', tags: ['kobe'], keepTime: true }],
    templating: {
      list: [
        { type: 'datasource', name: 'datasource', label: 'Data source', query: 'prometheus' },
        { ...variable, name: 'job', label: 'Job', query: 'label_values(kobe_leading, job)' },
        { ...variable, ...all, name: label, label: labelTitle, query: `label_values(${metric}{${JOB}}, ${label})` },
      ],
    },
    panels: panels.map((panel, index) => ({ id: index + 1, gridPos: placeOf(index, stats), ...panelOf(panel) })),
  }
}

/** Grafana's grid is 24 columns wide. The stats share the first row, and the graphs follow in pairs. */
function placeOf(index: number, stats: number): object {
  if (index < stats) return { x: (index * 24) / stats, y: 0, w: 24 / stats, h: 4 }
  const graph = index - stats
  return { x: (graph % 2) * 12, y: 4 + Math.floor(graph / 2) * 8, w: 12, h: 8 }
}

function panelOf({ title, description, queries, unit, isStat = false }: Panel): object {
  return {
    type: isStat ? 'stat' : 'timeseries',
    title,
    description,
    datasource,
    fieldConfig: { defaults: { unit: unit ?? 'short', min: 0 }, overrides: [] },
    options: isStat
      ? { colorMode: 'none', graphMode: 'none', reduceOptions: { calcs: ['lastNotNull'] } }
      : { legend: { showLegend: true, displayMode: 'list', placement: 'bottom' }, tooltip: { mode: 'multi' } },
    targets: Object.entries(queries).map(([legendFormat, expr], index) => ({
      refId: String.fromCharCode(65 + index),
      datasource,
      expr,
      legendFormat,
      instant: isStat,
      range: !isStat,
    })),
  }
}
