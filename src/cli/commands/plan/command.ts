import { plural } from '../../../base/plural.ts'
import { shortDuration } from '../../../base/short-duration.ts'
import type { Answer } from '../../../client/api.ts'
import { type CommandContext, defineCommand } from '../../define-command.ts'
import { findLease } from '../../leases/find-lease.ts'
import { printFields } from '../../leases/show-lease.ts'
import { printMoments, printNotes, SUBJECT_ARGUMENTS } from '../../terminal/planner-notes.ts'

type PoolPlan = Answer<'planPool'>
type LeasePlan = Answer<'planLease'>

export const planCommand = defineCommand({
  details:
    'Shows what the operator would do right now, with the reason for each step it takes or skips. Changes nothing.',
  examples: [
    ['kobe plan pool ci-small', 'what happens next'],
    ['kobe plan pool ci-small -o wide', 'include debug notes'],
    ['kobe plan lease dev', 'what happens to it next, and when'],
  ],
  args: SUBJECT_ARGUMENTS,
  async run(context, { args: [kind, name = ''] }) {
    const { output, call } = context
    if (kind === 'pool')
      return await output.result(await call('planPool', { params: { name } }), (pool) => printPool(context, pool))
    const id = await findLease(context, name, 'active first')
    return await output.result(await call('planLease', { params: { id } }), (lease) => printLease(context, lease))
  },
})

function printLease(context: CommandContext, plan: LeasePlan): void {
  const { output, format } = context
  const { id, phase, next_phase, at, next_look_seconds, actions, notes } = plan
  printFields(context, [
    ['Lease', id],
    ['Phase', phase === next_phase ? phase : `${phase}, next ${next_phase}`],
    ['Planned for', at],
    ['Next check', nextLookText(next_look_seconds)],
  ])
  output.line()
  if (actions.length === 0) output.line('Nothing to do.')
  else {
    output.table(
      ['STEP', 'CLUSTER', 'MESSAGE'],
      actions.map(({ kind, cluster = '-', message }) => [kind, cluster, message]),
    )
  }
  printMoments(output, plan)
  printNotes(output, notes, format === 'wide')
}

const nextLookText = (seconds: number | undefined): string =>
  seconds === undefined ? 'at the next event' : `in ${shortDuration(seconds * 1000)}, or at the next event`

function printPool(context: CommandContext, plan: PoolPlan): void {
  const { output, format } = context
  const { name, at, nextLookSeconds, upgrade, actions, notes } = plan
  printFields(context, [
    ['Pool', name],
    ['Planned for', at],
    ['Next check', nextLookText(nextLookSeconds)],
    ['Upgrade', upgrade === undefined ? undefined : upgradeText(upgrade)],
  ])
  output.line()
  if (actions.length === 0)
    output.line(
      notes.some(({ level }) => level !== 'Debug') ? 'No action right now; see the notes below.' : 'Nothing to do.',
    )
  else {
    output.table(
      ['STEP', 'MEMBER', 'REASON', 'MESSAGE'],
      actions.map(({ kind, member = '-', reason = '-', message }) => [kind, member, reason, message]),
    )
  }
  printNotes(output, notes, format === 'wide')
}

function upgradeText({
  remaining,
  floor,
  maxRecycling,
  maxSurge,
  startedAt,
}: NonNullable<PoolPlan['upgrade']>): string {
  const since = startedAt === undefined ? '' : `, since ${startedAt}`
  return `${plural(remaining, 'member')} left${since}; at least ${floor} ready, ${maxRecycling} recycled at a time, surge ${maxSurge}`
}
