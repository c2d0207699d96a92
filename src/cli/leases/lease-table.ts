/** Prints the table of leases for `kobe status` and `kobe list`. */

import { shortDuration } from '../../base/short-duration.ts'
import type { LeaseSummary } from '../../client/api.ts'
import type { Output, OutputFormat } from '../terminal/output.ts'

const HEADER = ['LEASE', 'POOL', 'PHASE', 'CLUSTER', 'LEFT', 'ALIAS']
const WIDE_HEADER = ['EXPIRES', 'LAST USE', 'WAITS FOR', 'ESTIMATE']

const TAKEN_AWAY: readonly unknown[] = ['InstanceVanished', 'Revoked', 'IdleTimeout', 'ClientSilent']

/** Returns true if the lease ended because its cluster was lost, somebody revoked it, or nobody used or fetched it. */
export const wasTakenAway = ({ reason }: LeaseSummary): boolean => TAKEN_AWAY.includes(reason)

export function printLeases(
  output: Output,
  format: OutputFormat,
  leases: readonly LeaseSummary[],
  allUsers = false,
): void {
  const wide = format === 'wide'
  const owner = (...cells: string[]) => (allUsers ? cells : [])
  const hasJobs = leases.some(({ job }) => job !== undefined)
  const job = (...cells: string[]) => (hasJobs ? cells : [])
  const url = (cell: string) => (leases.some((lease) => lease.url !== undefined) ? [cell] : [])
  const hasTeams = leases.some(({ team }) => team !== undefined)
  const team = (cell: string) => (hasTeams ? [cell] : [])
  const rows = leases.map((lease) => [
    ...leaseRow(lease),
    ...team(lease.team ?? '-'),
    ...owner(lease.requester ?? '-', lease.policy ?? '-'),
    ...(wide ? wideCells(lease) : []),
    ...job(lease.job?.name ?? '-', lease.job?.url ?? '-'),
    ...url(lease.url ?? '-'),
  ])
  output.table(
    [
      ...HEADER,
      ...team('TEAM'),
      ...owner('REQUESTER', 'POLICY'),
      ...(wide ? WIDE_HEADER : []),
      ...job('JOB', 'RUN'),
      ...url('URL'),
    ],
    rows,
  )
  const troubled = leases.filter((lease) => lease.ready === false || wasTakenAway(lease))
  if (troubled.length > 0) output.line()
  for (const { id, message, reason } of troubled) output.line(`${id}: ${message ?? reason}`)
}

function leaseRow(lease: LeaseSummary): readonly string[] {
  return [lease.id, lease.profile, phaseText(lease), lease.cluster_name ?? '-', leftText(lease), lease.alias ?? '-']
}

function phaseText({ phase, queue_position, ready, kept_at, reason }: LeaseSummary): string {
  const limit = reason === 'TeamLimit' ? ', team limit' : ''
  if (phase === 'Pending' && queue_position) return `Pending (#${queue_position}${limit})`
  if (ready === false) return `${phase} (not ready)`
  return phase === 'Bound' && kept_at ? 'Bound (kept)' : phase
}

/** Returns the time that a bound lease has left, such as `59m`. With an idle timeout of 20 s, the text is `59m, 20s unused`. */
function leftText({ phase, expires_at, idle_timeout }: LeaseSummary): string {
  if (phase !== 'Bound' || expires_at === undefined) return '-'
  const left = shortDuration(Date.parse(expires_at) - Date.now())
  return idle_timeout === undefined ? left : `${left}, ${idle_timeout} unused`
}

function wideCells({ phase, expires_at, last_heartbeat, reason, estimate_seconds }: LeaseSummary): readonly string[] {
  const estimate = estimate_seconds === undefined ? '-' : shortDuration(estimate_seconds * 1000)
  return [expires_at ?? '-', last_heartbeat ?? '-', phase === 'Pending' ? (reason ?? '-') : '-', estimate]
}
