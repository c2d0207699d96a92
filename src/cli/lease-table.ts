/** One row per lease, as `kobe status` and `kobe list` show it. */

import { shortDuration } from '../base/short-duration.ts'
import type { LeaseSummary } from '../client/api.ts'
import type { Output, OutputFormat } from './output.ts'

const HEADER = ['LEASE', 'POOL', 'PHASE', 'CLUSTER', 'LEFT', 'ALIAS']
const WIDE_HEADER = [...HEADER, 'EXPIRES', 'LAST USE', 'WAITS FOR', 'ESTIMATE']

export function printLeases(output: Output, format: OutputFormat, leases: readonly LeaseSummary[]): void {
  const wide = format === 'wide'
  const rows = leases.map((lease) => [...leaseRow(lease), ...(wide ? wideCells(lease) : [])])
  output.table(wide ? WIDE_HEADER : HEADER, rows)
}

function leaseRow(lease: LeaseSummary): readonly string[] {
  const phase = lease.phase === 'Pending' && lease.queue_position ? `Pending (#${lease.queue_position})` : lease.phase
  return [lease.id, lease.profile, phase, lease.cluster_name ?? '-', leftText(lease), lease.alias ?? '-']
}

/** `59m`, or `59m, 20s unused` for a lease that ends when it is not used for 20 s. */
function leftText({ phase, expires_at, idle_timeout }: LeaseSummary): string {
  if (phase !== 'Bound' || expires_at === undefined) return '-'
  const left = shortDuration(Date.parse(expires_at) - Date.now())
  return idle_timeout === undefined ? left : `${left}, ${idle_timeout} unused`
}

function wideCells({ phase, expires_at, last_heartbeat, reason, estimate_seconds }: LeaseSummary): readonly string[] {
  const estimate = estimate_seconds === undefined ? '-' : shortDuration(estimate_seconds * 1000)
  return [expires_at ?? '-', last_heartbeat ?? '-', phase === 'Pending' ? (reason ?? '-') : '-', estimate]
}
