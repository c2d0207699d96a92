/** Prints managed clusters, either as a table with one row each or as the details of one cluster. */
import type { Answer } from '../../client/api.ts'
import type { CommandContext } from '../define-command.ts'
import { printFields } from '../leases/show-lease.ts'
import { since } from '../terminal/live/elapsed.ts'
import { settingsText } from './settings-options.ts'

export type ClusterView = Answer<'listClusters'>['clusters'][number]
export type ClusterDetail = Answer<'getCluster'>
type Group = ClusterView['groups'][number]
type NodeRow = ClusterDetail['nodes'][number]

const HEADER = ['CLUSTER', 'STATE', 'NODES', 'READY', 'OUTDATED', 'UNAVAILABLE', 'OPERATION']
const WIDE_HEADER = [...HEADER, 'PROVIDER', 'LAST ERROR']

export function printClusters({ output, format }: CommandContext, clusters: readonly ClusterView[]): void {
  const wide = format === 'wide'
  const rows = clusters.map((cluster) => [
    cluster.name,
    cluster.frozen === undefined ? cluster.state : `${cluster.state},Frozen`,
    ...(['nodes', 'ready', 'outOfDate', 'unavailable'] as const).map((what) => totalOf(cluster, what)),
    operationText(cluster) ?? '-',
    ...(wide ? [cluster.provider, cluster.lastError ?? '-'] : []),
  ])
  output.table(wide ? WIDE_HEADER : HEADER, rows)
}

export type Counted = 'nodes' | 'ready' | 'outOfDate' | 'unavailable'

/** Returns the sum of a count over the cluster's node groups, or `-` if the operator has not observed the cluster yet. */
export function totalOf({ groups }: ClusterView, what: Counted): string {
  const counts = groups.map((group) => group[what]).filter((count) => count !== undefined)
  return counts.length === 0 ? '-' : String(counts.reduce((sum, count) => sum + count, 0))
}

function operationText({ operation }: ClusterView): string | undefined {
  if (operation === undefined) return undefined
  return `${operation.type} ${operation.name} (${since(operation.since, Date.now()) ?? operation.since})`
}

function policyText({ policy }: ClusterView): string | undefined {
  if (policy === undefined) return undefined
  const { mode, fleet, wave, message = 'not evaluated yet' } = policy
  const shown = policy.automaticRestarts && mode === 'Manual' ? 'Automatic restarts' : mode
  return `${shown}${fleet === undefined ? '' : `, wave ${wave} of fleet ${fleet}`}: ${message}`
}

export type FreezeView = NonNullable<ClusterView['freezes']>[number]

export function freezeOrigin({ name, requestedBy, since: created }: FreezeView): string {
  const age = created && since(created, Date.now())
  return [`ConfigMap ${name}`, requestedBy && `requested by ${requestedBy}`, age && `age ${age}`]
    .filter(Boolean)
    .join(', ')
}

const FINE = new Set(['Healthy', 'Stopped'])

export function printCluster(context: CommandContext, cluster: ClusterDetail): void {
  const { output, format } = context
  const { lastOperation: last, capacity, ungrouped } = cluster
  printFields(context, [
    ['Cluster', cluster.name],
    ['State', cluster.state],
    ['Problem', cluster.conditions?.find(({ type, reason }) => type === 'Ready' && !FINE.has(reason))?.message],
    ['Provider', cluster.provider],
    ['Version', cluster.version],
    ['Upgrade to', cluster.upgradingTo],
    ['Same as', cluster.sameClusterAs?.join(', ')],
    ['Operation', operationText(cluster)],
    ['Last one', last === undefined ? undefined : `${last.name}: ${last.phase}, ${last.endedAt}`],
    ['Frozen', cluster.frozen],
    ['Frozen by', cluster.freezes?.map(freezeOrigin).join('; ')],
    ['Policy', policyText(cluster)],
    ['Blocked', cluster.policy?.blocked],
    ['Next window', cluster.policy?.nextWindowText ?? cluster.policy?.nextWindow],
    ['Capacity', capacity === undefined ? undefined : `${capacity.cpu} CPU, ${capacity.memory}`],
    ['Ungrouped', ungrouped?.join(', ')],
  ])
  if (cluster.lastError) output.say('Last error  ', cluster.lastError)
  output.line()
  output.table(
    ['GROUP', 'TYPE', 'NODES', 'READY', 'OUTDATED', 'UNAVAILABLE', 'MAX UNAVAILABLE', 'SETTINGS'],
    cluster.groups.map(groupRow),
  )
  output.line()
  if (cluster.nodes.length === 0) output.line('No nodes found.')
  else output.table(['NODE', 'GROUP', 'MACHINE', 'READY', 'CORDON', 'STEP', 'OUTDATED'], cluster.nodes.map(nodeRow))
  const { conditions = [], healthChecks } = cluster
  if (healthChecks !== undefined) {
    output.line()
    output.table(
      ['HEALTH CHECK', 'RESULT', 'SINCE', 'MESSAGE'],
      healthChecks.map((one) => [one.name, one.result, one.since, one.message ?? '-']),
    )
  }
  if (format !== 'wide' || conditions.length === 0) return
  output.line()
  output.table(
    ['CONDITION', 'STATUS', 'REASON', 'SINCE', 'MESSAGE'],
    conditions.map((one) => [one.type, one.status, one.reason, one.lastTransitionTime, one.message]),
  )
}

const groupRow = ({ name, type, settings, maxUnavailable, ...counts }: Group): string[] => [
  name,
  type,
  ...[counts.nodes, counts.ready, counts.outOfDate, counts.unavailable].map((count) => String(count ?? '-')),
  String(maxUnavailable),
  settingsText(settings) || '-',
]

const nodeRow = ({
  name,
  group,
  machine = '-',
  ready,
  cordon = 'none',
  step,
  outOfDate,
  restartRequired,
  unread,
}: NodeRow): string[] => [
  name,
  group,
  machine,
  // Kubernetes reports the Node of a stopped machine as Ready for up to a minute.
  ready === undefined ? '-' : ready && machine !== 'Stopped' ? 'yes' : 'no',
  cordon === 'none' ? '-' : cordon,
  step ?? '-',
  [...outOfDate, restartRequired && `restart required: ${restartRequired}`, unread && ageOf(unread)]
    .filter(Boolean)
    .join('; ') || '-',
]

const ageOf = ({ knownAt }: NonNullable<NodeRow['unread']>): string => (knownAt ? `as of ${knownAt}` : 'unknown')
