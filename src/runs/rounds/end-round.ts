/** Ends the work of one process on a round: it gives the verdict, and tells the receivers. */

import { hash } from 'node:crypto'
import { describeCauses, MAX_NAMED_NODES } from '../../api/node-outcomes.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { describeError, type Ending, endingOf } from '../../core/maintain/ending.ts'
import { RunError, unfinished } from '../../core/maintain/maintain-request.ts'
import type { Wait } from '../../core/maintain/rounds/plan-round.ts'
import { RunNotifier } from '../run-notifier.ts'
import type { Session } from '../session.ts'
import type { ClusterRow, RoundOutcome } from './round-caller.ts'
import type { RoundJudge } from './round-judge.ts'
import { describeRow, readRows } from './round-status.ts'
import type { Venue } from './venue.ts'

const asIdle = (row: ClusterRow): ClusterRow => (row.state === 'Waiting' ? { ...row, state: 'Idle' } : row)

export interface RoundStop extends Pick<Session, 'endsWithWindow'> {
  readonly isDone: boolean
  readonly isIdle?: boolean
  readonly error?: RunError | undefined
  readonly failedIn?: string | undefined
  /** What the round was waiting for when its time ended. */
  readonly wait?: Wait | undefined
  /** How many nodes this process has finished. */
  readonly finished?: number
  /** Set if this start has ended a round that some clusters did not get. */
  readonly expiry?: RunError | undefined
}

/** The nodes that a finished cluster has left keep no later wave waiting, but they lack the change, and somebody has to hear of them. */
function leftError(rows: readonly ClusterRow[]): RunError | undefined {
  const withLeft = rows.filter(({ state, left }) => (state === 'Finished' || state === 'Baking') && left.length > 0)
  if (withLeft.length === 0) return undefined
  const causes = withLeft.map(
    ({ context, left }) => `${context}: ${describeCauses(left.slice(0, MAX_NAMED_NODES)).join('. ')}`,
  )
  const message = `nodes lack the change in ${withLeft.map(({ context }) => context).join(', ')}`
  return unfinished('Failed', message, causes.join('; '), 'remove the causes; the next round takes those nodes again')
}

function timeError({ wait, finished, endsWithWindow }: RoundStop): RunError {
  const what = endsWithWindow ? 'the window has closed' : 'the time of --until has passed'
  const advice = { why: wait?.message, fix: 'repeat your command line', isUnfinished: true }
  return !finished && wait?.kind === 'Freeze'
    ? new RunError('Refused', `${what} during a freeze`, { ...advice, waitsFor: 'Freeze' })
    : new RunError('Postponed', `${what}, and the round is unfinished`, advice)
}

/** A night that has ended a round is never sound, and says so unless it has something worse to say. */
function errorOf(end: RoundStop, rows: readonly ClusterRow[]): RunError | undefined {
  const error = end.error ?? (end.isIdle ? undefined : leftError(rows)) ?? (end.isDone ? undefined : timeError(end))
  return error?.kind === 'Interrupted' || error?.kind === 'Failed' ? error : (end.expiry ?? error)
}

function causesOf(error: RunError | undefined, { failedIn, wait, expiry }: RoundStop): string[] {
  // The error of a cluster's run may quote the output of a check, and that run has sent its own message.
  const cause = failedIn === undefined ? error && describeError(error) : `the run in ${failedIn} has stopped it`
  const isUntold = wait?.kind === 'Approval' && error?.advice.why !== wait.message
  return [...new Set([cause ?? [], expiry ? describeError(expiry) : [], isUntold ? wait.message : []].flat())]
}

/** A round that is held up also holds the nodes that have become due in its finished clusters. */
function describeHeld(rows: readonly ClusterRow[], { isDone }: RoundStop): string[] {
  const held = rows.filter(
    ({ state, nodes, left }) =>
      state === 'Finished' &&
      nodes.some((one) => one.state === 'Overdue' && !left.some(({ node }) => node === one.name)),
  )
  const contexts = held.map(({ context }) => context).join(', ')
  return isDone || held.length === 0 ? [] : [`Overdue nodes in ${contexts} have to wait until this round has ended`]
}

function endingOfRound({ asked }: Venue, end: RoundStop, rows: readonly ClusterRow[]): Ending {
  const { wait: { kind } = {}, finished } = end
  const hasProgress = kind === 'Bake' || kind === 'Approval' || (!!finished && kind !== 'Trouble' && kind !== 'Silence')
  const ending = endingOf({ ...asked.request, ...end, hasProgress, error: errorOf(end, rows) })
  const { error } = ending
  return omitUndefined<Ending>({
    ...ending,
    reason: error ? NodeReason.PreflightFailed : NodeReason.Healthy,
    message: [...causesOf(error, end), ...describeHeld(rows, end), ...rows.map(describeRow)].join('. '),
    remedy: error?.advice.fix,
  })
}

export async function notify(venue: Venue, outcome: RoundOutcome & Ending, end: RoundStop): Promise<void> {
  const { asked, caller, first, watches } = venue
  const { round = 'of waves', rows, verdict } = outcome
  const name = asked.only ?? watches.map(({ context }) => context).join(', ')
  // A line for one cluster says nothing about the schedule, and a cluster's run that has failed has paged somebody already.
  const isWell = end.isIdle === true || !rows.some(({ state }) => state === 'Failed' || state === 'Unhealthy')
  const receivers = caller.receivers.filter(({ type, isHeartbeat }) =>
    isHeartbeat ? asked.only === undefined && isWell : type !== 'pagerDuty' || end.failedIn === undefined,
  )
  const notifier = new RunNotifier({
    ...{ ...asked, receivers, type: 'Round', clock: first.cluster.clock, caller: { ...first.caller, say: caller.say } },
    cluster: { name, uid: `waves-${hash('sha256', first.cluster.context).slice(0, 16)}` },
  })
  const isQuiet = (verdict === 'Succeeded' || verdict === 'Unfinished') && end.wait?.kind !== 'Approval'
  await notifier.finish(outcome, {
    run: String(round),
    isIdle: isQuiet && !end.finished && (end.isIdle || !end.isDone),
  })
}

/** A rejection takes the place of whatever else has ended the process, because it decides how to go on. */
function withRejection(end: RoundStop, error: RunError | undefined): RoundStop & Pick<RoundOutcome, 'runError'> {
  if (error === undefined) return end
  const runError = end.failedIn === undefined || end.error?.message === error.message ? undefined : end.error
  return { ...end, isDone: false, error, failedIn: undefined, runError }
}

/** `judge` is undefined if the line was refused before it had a round. A start outside of the window sends nothing, as for one cluster. */
export async function endRound(venue: Venue, judge: RoundJudge | undefined, stop: RoundStop): Promise<RoundOutcome> {
  const { request, only } = venue.asked
  const end = withRejection(stop, judge?.rejectedError())
  const { failedIn, runError, wait, isDone, isIdle } = end
  const found = (judge ? await readRows(venue, judge) : []).filter(({ context }) => context === (only ?? context))
  const rows = isIdle ? found.map(asIdle) : found
  const outcome = { ...endingOfRound(venue, end, rows), round: judge?.round.number, rows, failedIn, runError }
  // The run of a line for one cluster has said what it did, and the round as a whole has not succeeded.
  const isSilent = outcome.error ? outcome.error.kind === 'OutsideWindow' : only !== undefined
  if (!request.isDryRun && request.mode !== 'abort' && !isSilent) await notify(venue, outcome, end)
  return { ...outcome, round: isIdle ? undefined : outcome.round, waitsFor: isDone ? undefined : wait?.message }
}
