import { plural } from '../../../base/plural.ts'
import { shortDuration } from '../../../base/short-duration.ts'
import type { Answer } from '../../../client/api.ts'
import { type CommandContext, defineCommand } from '../../define-command.ts'
import { findLease } from '../../leases/find-lease.ts'
import { printFields } from '../../leases/show-lease.ts'
import { explainPool } from '../../pools/explain-pool.ts'
import { printCauses, printMoments, SUBJECT_ARGUMENTS, shownNotes } from '../../terminal/planner-notes.ts'

type LeaseExplanation = Answer<'explainLease'>

export const explainCommand = defineCommand({
  details: [
    'Shows why a pool waits, which members are outdated, how well it served leases in the last day, and suggested settings.',
    'For a lease, it shows why it is waiting, bound or ended, and its next deadlines.',
    'With -o wide, messages are not wrapped, and debug notes and the digests of the spec hash are included.',
  ].join('\n'),
  examples: [
    ['kobe explain pool ci-small', 'why members are outdated or not ready'],
    ['kobe explain lease dev', 'why it is waiting, or when it expires'],
  ],
  args: SUBJECT_ARGUMENTS,
  async run(context, { args: [kind, name = ''] }) {
    const { output, call } = context
    if (kind === 'pool') return await explainPool(context, name)
    const id = await findLease(context, name, 'active first')
    return await output.result(await call('explainLease', { params: { id } }), (lease) => printLease(context, lease))
  },
})

function printLease(context: CommandContext, lease: LeaseExplanation): void {
  const { output, format } = context
  const { reason, message } = lease.because
  output.wrap('Reason'.padEnd(lease.idle_timeout ? 13 : 12), `${reason}: ${message}`)
  printFields(context, [
    ['Lease', lease.id],
    ['Alias', lease.alias],
    ['Pool', lease.profile],
    ['Team', lease.team],
    ['Phase', lease.phase],
    ...(lease.phase === 'Pending' ? waitFields(lease) : []),
    ['Cluster', lease.cluster_name],
    ['URL', lease.url],
    ['Requested', lease.created_at],
    ['Bound', lease.bound_at],
    ['TTL', lease.ttl],
    ['Extended', lease.extensions === undefined ? undefined : plural(lease.extensions, 'time')],
    ['Expires', lease.expires_at === undefined ? undefined : `${lease.expires_at}${leftText(lease)}`],
    ['Idle timeout', lease.idle_timeout],
    ['Last use', lease.last_heartbeat],
    ['Diagnostics', lease.diagnostics_url],
  ])
  printMoments(output, lease)
  const { conditions = [], notes } = lease
  output.section(
    ['CONDITION', 'STATUS', 'REASON', 'SINCE', 'MESSAGE'],
    conditions.map((one) => conditionRow(one.message === message ? { ...one, message: 'as above' } : one)),
  )
  printCauses(output, shownNotes(notes, format === 'wide'), [reason])
}

type Field = readonly [name: string, value: string | undefined]

function waitFields({ queue_position, estimate_seconds }: LeaseExplanation): readonly Field[] {
  return [
    ['Place', queue_position === undefined ? undefined : `${queue_position} in the queue`],
    ['Estimate', estimate_seconds === undefined ? undefined : `about ${shortDuration(estimate_seconds * 1000)}`],
  ]
}

const leftText = ({ phase, expires_at = '', at }: LeaseExplanation): string =>
  phase === 'Bound' ? ` (${shortDuration(Date.parse(expires_at) - Date.parse(at))} left)` : ''

const conditionRow = (condition: NonNullable<LeaseExplanation['conditions']>[number]): readonly string[] => [
  condition.type,
  condition.status,
  condition.reason,
  condition.lastTransitionTime,
  condition.message,
]
