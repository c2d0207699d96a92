/** Ends the work of one process on a round: it gives the verdict, and tells the receivers. */

import { hash } from 'node:crypto'
import { describeCauses, MAX_NAMED_NODES } from '../../api/node-outcomes.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { RunError } from '../../core/maintain/maintain-request.ts'
import { RUN_OBJECT } from '../../core/maintain/record.ts'
import { fixInRound } from '../../core/maintain/requests.ts'
import { describeError } from '../../core/maintain/verdict.ts'
import { type LastEvent, RunNotifier } from '../run-notifier.ts'
import type { Session } from '../session.ts'
import type { ClusterRow, RoundOutcome } from './round-caller.ts'
import type { RoundEnd } from './round-driver.ts'
import type { RoundJudge } from './round-judge.ts'
import { describeRow, readRows } from './round-status.ts'
import type { Venue } from './venue.ts'

const asIdle = (row: ClusterRow): ClusterRow => (row.state === 'Waiting' ? { ...row, state: 'Idle' } : row)

export type Ending = Pick<RoundEnd, 'isDone'> &
  Partial<RoundEnd> &
  Pick<Session, 'endsWithWindow'> & {
    readonly isIdle?: boolean
    /** Set if this start has ended a round that some clusters did not get. */
    readonly expiry?: RunError | undefined
  }
type Judgement = Pick<RoundOutcome, 'error'> & {
  readonly verdict: Exclude<NonNullable<RoundOutcome['verdict']>, 'Aborted'>
}

const VERDICTS = {
  Invalid: 'Refused',
  Denied: 'Refused',
  Refused: 'Refused',
  Postponed: 'Blocked',
  Lost: 'Failed',
  Failed: 'Failed',
  Interrupted: 'Cancelled',
} as const

/** The nodes that a finished cluster has left keep no later wave waiting, but they lack the change, and somebody has to hear of them. */
function leftError(rows: readonly ClusterRow[]): RunError | undefined {
  const withLeft = rows.filter(({ state, left }) => (state === 'Finished' || state === 'Baking') && left.length > 0)
  if (withLeft.length === 0) return undefined
  return new RunError('Failed', `nodes lack the change in ${withLeft.map(({ context }) => context).join(', ')}`, {
    why: withLeft
      .map(({ context, left }) => `${context}: ${describeCauses(left.slice(0, MAX_NAMED_NODES)).join('. ')}`)
      .join('; '),
    fix: 'remove the causes; the next round takes those nodes again',
    isUnfinished: true,
  })
}

function judgeTimeEnd({ wait, finished = 0, endsWithWindow }: Ending): Judgement {
  const what = endsWithWindow ? 'the window has closed' : 'the time of --until has passed'
  const advice = { why: wait?.message, fix: 'repeat your command line', isUnfinished: true }
  if (finished === 0 && wait?.kind === 'Freeze')
    return {
      verdict: 'Refused',
      error: new RunError('Refused', `${what} during a freeze`, { ...advice, waitsFor: 'Freeze' }),
    }
  const isSound =
    wait?.kind === 'Bake' ||
    wait?.kind === 'Approval' ||
    (finished > 0 && wait?.kind !== 'Trouble' && wait?.kind !== 'Silence')
  const error = new RunError('Postponed', `${what}, and the round is unfinished`, advice)
  return isSound ? { verdict: 'Unfinished', error: endsWithWindow ? undefined : error } : { verdict: 'Blocked', error }
}

function judge(end: Ending, rows: readonly ClusterRow[]): Judgement {
  const error = end.error ?? (end.isIdle ? undefined : leftError(rows))
  if (error) return { verdict: VERDICTS[error.kind], error }
  return end.isDone ? { verdict: 'Succeeded' } : judgeTimeEnd(end)
}

function causesOf(error: RunError | undefined, { failedIn, wait, expiry }: Ending): string[] {
  // The error of a cluster's run may quote the output of a check, and that run has sent its own message.
  const cause = failedIn === undefined ? error && describeError(error) : `the run in ${failedIn} has stopped it`
  const isUntold = wait?.kind === 'Approval' && error?.advice.why !== wait.message
  return [...new Set([cause ?? [], expiry ? describeError(expiry) : [], isUntold ? wait.message : []].flat())]
}

/** A round that is held up also holds the nodes that have become due in its finished clusters. */
function describeHeld(rows: readonly ClusterRow[], { isDone }: Ending): string[] {
  const held = rows.filter(
    ({ state, nodes, left }) =>
      state === 'Finished' &&
      nodes.some((one) => one.state === 'Overdue' && !left.some(({ node }) => node === one.name)),
  )
  const contexts = held.map(({ context }) => context).join(', ')
  return isDone || held.length === 0 ? [] : [`Overdue nodes in ${contexts} have to wait until this round has ended`]
}

function eventOf({ verdict, error }: Judgement, rows: readonly ClusterRow[], { asked }: Venue, end: Ending): LastEvent {
  const isUrgent =
    verdict === 'Blocked' || (verdict === 'Refused' && asked.request.isScheduled && !error?.advice.waitsFor)
  return omitUndefined<LastEvent>({
    event: verdict,
    reason: error ? NodeReason.PreflightFailed : NodeReason.Healthy,
    message: [...causesOf(error, end), ...describeHeld(rows, end), ...rows.map(describeRow)].join('. '),
    urgent: isUrgent || undefined,
    remedy: end.failedIn === undefined ? error?.advice.fix : fixInRound(error?.advice.fix, end.failedIn),
  })
}

export async function notify(
  { asked, caller, first, watches }: Venue,
  { round: number, rows }: Pick<RoundOutcome, 'round' | 'rows'>,
  event: LastEvent,
  end: Ending,
): Promise<void> {
  const { change, reason } = asked.request.options
  const name = asked.only ?? watches.map(({ context }) => context).join(', ')
  // A line for one cluster says nothing about the schedule, and a cluster's run that has failed has paged somebody already.
  const isWell = end.isIdle === true || !rows.some(({ state }) => state === 'Failed' || state === 'Unhealthy')
  const isSound = asked.only === undefined && isWell
  const isPaged = end.failedIn !== undefined
  const notifier = new RunNotifier({
    receivers: caller.receivers.filter(({ type, isHeartbeat }) =>
      isHeartbeat ? isSound : type !== 'pagerDuty' || !isPaged,
    ),
    cluster: {
      namespace: RUN_OBJECT.namespace,
      name,
      uid: `waves-${hash('sha256', first.cluster.context).slice(0, 16)}`,
    },
    ...{ type: 'Round', change, reason, unfreeze: '' },
    clock: first.cluster.clock,
    request: first.caller.virtual?.request,
  })
  const isQuiet = (event.event === 'Succeeded' || event.event === 'Unfinished') && end.wait?.kind !== 'Approval'
  const isIdle = isQuiet && !end.finished && (end.isIdle === true || !end.isDone)
  for (const { receiver, why } of await notifier.finish([event], {
    run: String(number ?? 'of waves'),
    isIdle,
    signal: first.caller.kill,
  }))
    caller.say('Warning', `warning: ${receiver} has missed notifications: ${why}`)
}

/** A rejection takes the place of whatever else has ended the process, because it decides how to go on. */
function withRejection(end: Ending, judge: RoundJudge | undefined): Ending & Pick<RoundOutcome, 'runError'> {
  const error = judge?.rejectedError()
  if (error === undefined || end.error?.message === error.message)
    return { ...end, ...(error && { failedIn: undefined }) }
  return {
    ...end,
    isDone: false,
    error,
    failedIn: undefined,
    runError: end.failedIn === undefined ? undefined : end.error,
  }
}

/** A night that has ended a round is never sound, and says so unless it has something worse to say. */
function withExpiry(own: Judgement, { expiry }: Ending): Judgement {
  const isWorse = own.verdict === 'Cancelled' || (own.verdict === 'Failed' && own.error?.kind !== 'Lost')
  return expiry && !isWorse ? { verdict: 'Blocked', error: expiry } : own
}

/** `roundJudge` is undefined if the line was refused before it had a round. A start outside of the window sends nothing, as for one cluster. */
export async function endRound(
  venue: Venue,
  roundJudge: RoundJudge | undefined,
  ending: Ending,
): Promise<RoundOutcome> {
  const { request, only } = venue.asked
  const end = withRejection(ending, roundJudge)
  const round = roundJudge?.round.number
  const found = (roundJudge ? await readRows(venue, roundJudge) : []).filter(
    ({ context }) => context === (only ?? context),
  )
  const rows = end.isIdle ? found.map(asIdle) : found
  const judgement = withExpiry(judge(end, rows), end)
  const isOutsideWindow = round === undefined && end.error?.kind === 'Postponed'
  // The run of a line for one cluster has said what it did, and the round as a whole has not succeeded.
  const isTold = only !== undefined && judgement.error === undefined
  if (!request.isDryRun && request.mode !== 'abort' && !isOutsideWindow && !isTold)
    await notify(venue, { round, rows }, eventOf(judgement, rows, venue, end), end)
  const { failedIn, runError, wait, isDone } = end
  return {
    round: end.isIdle ? undefined : round,
    rows,
    ...judgement,
    failedIn,
    runError,
    waitsFor: isDone ? undefined : wait?.message,
  }
}
