/** Ends the work of one process on a round: it gives the verdict, and tells the receivers. */

import { hash } from 'node:crypto'
import { describeCauses, MAX_NAMED_NODES } from '../../api/node-outcomes.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { describeError, type Ending, endingOf, withOpenTrouble } from '../../core/maintain/end/ending.ts'
import { type RunError, unfinished } from '../../core/maintain/maintain-request.ts'
import type { Wait } from '../../core/maintain/rounds/plan-round.ts'
import { describeGaps } from '../../core/nodes/gaps/report-gaps.ts'
import type { Outcome, RunReceiver } from '../caller.ts'
import { fallbackId } from '../publish.ts'
import { RunNotifier } from '../run-notifier.ts'
import type { Session } from '../session.ts'
import type { ClusterRow, RoundOutcome } from './round-caller.ts'
import { decisionsIn, type RoundJudge } from './round-judge.ts'
import type { RoundSession } from './round-session.ts'
import { describeRow, readRows } from './round-status.ts'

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
  /** The last run of this process in each cluster. */
  readonly runs?: ReadonlyMap<string, Outcome>
  /** Set if this start has ended a round that some clusters did not get. */
  readonly expiry?: RunError | undefined
}

/** The round tells people, so that a night is one message and a failure one alert. A line for one cluster leaves chat to its run. */
export const isOfRun = ({ type, isHeartbeat }: RunReceiver, only: string | undefined): boolean =>
  type === 'webhook' ? !isHeartbeat : type === 'slack' && only !== undefined

const leftIn = (rows: readonly ClusterRow[]): ClusterRow[] =>
  rows.filter(({ isThrough, left }) => isThrough && left.length > 0)

/** The nodes that a finished cluster has left keep no later wave waiting, but they lack the change, and somebody has to hear of them. */
function leftError(rows: readonly ClusterRow[]): RunError | undefined {
  const withLeft = leftIn(rows)
  if (withLeft.length === 0) return undefined
  const why = withLeft
    .map(({ context, left }) => `${context}: ${describeCauses(left.slice(0, MAX_NAMED_NODES)).join('. ')}`)
    .join('; ')
  const contexts = withLeft.map(({ context }) => context).join(', ')
  return withLeft.every(({ left }) => left.every(({ jobWait }) => jobWait))
    ? unfinished('Postponed', `nodes wait for Jobs in ${contexts}`, {
        why,
        fix: 'the next round takes those nodes again',
        reason: NodeReason.WaitingForJobs,
      })
    : unfinished('Failed', `nodes lack the change in ${contexts}`, {
        why,
        fix: 'remove the causes; the next round takes those nodes again',
      })
}

const REASONS_OF_WAITS: Readonly<Partial<Record<Wait['kind'], string>>> = {
  Bake: NodeReason.Baking,
  Approval: NodeReason.WaveWaiting,
  Freeze: NodeReason.Frozen,
  Silence: NodeReason.NoData,
  Trouble: NodeReason.Unhealthy,
}

function timeError({ wait, finished, endsWithWindow }: RoundStop): RunError {
  const what = endsWithWindow ? 'the window has closed' : 'the time of --until has passed'
  const fix = 'repeat your command line'
  const reason = wait && REASONS_OF_WAITS[wait.kind]
  return !finished && wait?.kind === 'Freeze'
    ? unfinished('Refused', `${what} during a freeze`, { why: wait.message, fix, reason, waitsFor: 'Freeze' })
    : unfinished('Postponed', `${what}, and the round is unfinished`, { why: wait?.message, fix, reason })
}

/** A night that has ended a round is never sound, and says so unless it has something worse to say. */
function errorOf(end: RoundStop, rows: readonly ClusterRow[]): RunError | undefined {
  const ofLeft = end.isIdle ? undefined : leftError(rows)
  const error = end.error ?? (end.isDone || ofLeft?.kind === 'Failed' ? ofLeft : timeError(end))
  return error?.kind === 'Interrupted' || error?.kind === 'Failed' ? error : (end.expiry ?? error)
}

function causesOf(error: RunError | undefined, { failedIn, wait, expiry, runs }: RoundStop): string[] {
  // The error of a cluster's run may quote the output of a check, which its message does not.
  const cause =
    failedIn === undefined
      ? error && describeError(error)
      : `the run in ${failedIn} has stopped it. ${runs?.get(failedIn)?.message}`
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

/** Chat hears nothing from the runs, so the round says which workloads were down during them. */
function describeClusters(rows: readonly ClusterRow[], { failedIn, runs }: RoundStop, now: number): string[] {
  return rows.flatMap((row) => {
    if (row.context === failedIn) return []
    const gaps = describeGaps(runs?.get(row.context)?.operation?.status?.gaps, now)
    return describeRow({ ...row, remarks: [...(row.remarks ?? []), ...gaps] })
  })
}

function hasProgress({ wait, finished }: RoundStop): boolean {
  if (wait?.kind === 'Bake' || wait?.kind === 'Approval') return true
  return !!finished && wait?.kind !== 'Trouble' && wait?.kind !== 'Silence'
}

function endingOfRound({ asked, first }: RoundSession, end: RoundStop, rows: readonly ClusterRow[]): Ending {
  const { failedIn = '', runs = new Map<string, Outcome>(), wait } = end
  const error = errorOf(end, rows)
  const isHeld = error?.kind !== 'Postponed' || wait?.kind === 'Trouble' || wait?.kind === 'Silence'
  const left = isHeld ? [] : rows.flatMap((row) => row.left)
  const ending = endingOf({ ...asked.request, ...end, left, hasProgress: hasProgress(end), error })
  const clusters = describeClusters(rows, end, first.cluster.clock.now())
  const own = omitUndefined<Ending>({
    ...ending,
    reason: runs.get(failedIn)?.reason ?? ending.reason,
    message: [...causesOf(ending.error, end), ...describeHeld(rows, end), ...clusters].join('. '),
    remedy: ending.error?.advice.fix,
  })
  const hasCordons = rows.some(({ cordoned }) => cordoned.length > 0)
  return withOpenTrouble(
    own,
    hasCordons,
    [...runs.values()].some(({ keepsAlert }) => keepsAlert),
  )
}

/**
 * The alert of a round has the ID of its first cluster, which the others know too while the round is unfinished.
 * Release 0.10.0 named it after the first context, and also opened one
 * for the run in each cluster.
 */
function alertIdsOf({ asked, first, watches }: RoundSession): string[] {
  const fallback = fallbackId(asked.request, first.cluster)
  const stored = decisionsIn(watches).gate?.clusters.find(({ context }) => context === first.cluster.context)
  const own = [watches[0]?.id ?? stored?.id ?? fallback, fallback, hash('sha256', first.cluster.context).slice(0, 16)]
  return [...new Set([...own.map((id) => `waves-${id}`), ...watches.flatMap(({ id }) => id ?? [])])]
}

export async function notify(session: RoundSession, outcome: RoundOutcome & Ending, end: RoundStop): Promise<void> {
  const { asked, caller, first, watches } = session
  const { round = 'of waves', rows, verdict, hasCordons } = outcome
  // A line for one cluster says nothing about the schedule.
  const isWell =
    asked.only === undefined && (end.isIdle || !rows.some(({ state }) => state === 'Failed' || state === 'Unhealthy'))
  const isTold = ({ type }: RunReceiver): boolean =>
    type === 'slack' && asked.only !== undefined && end.failedIn !== undefined
  const receivers = caller.receivers.filter((one) => (one.isHeartbeat ? isWell : !isTold(one)))
  const [uid = '', ...formerUids] = alertIdsOf(session)
  const notifier = new RunNotifier({
    ...{ ...asked, receivers, type: 'Round', clock: first.cluster.clock, caller: { ...first.caller, say: caller.say } },
    cluster: { name: asked.only ?? watches.map(({ context }) => context).join(', '), uid },
    formerUids,
  })
  const isQuiet = (verdict === 'Succeeded' || verdict === 'Unfinished') && end.wait?.kind !== 'Approval' && !hasCordons
  const isIdle = isQuiet && !end.finished && (end.isIdle || !end.isDone)
  await notifier.finish(withOpenTrouble(outcome, false, !isWell), { run: String(round), isIdle })
}

/** A rejection takes the place of whatever else has ended the process, because it decides how to go on. */
function withRejection(end: RoundStop, error: RunError | undefined): RoundStop & Pick<RoundOutcome, 'runError'> {
  if (error === undefined) return end
  const runError = end.failedIn === undefined || end.error?.message === error.message ? undefined : end.error
  return { ...end, isDone: false, error, failedIn: undefined, runError }
}

/** `judge` is undefined if the line was refused before it had a round. A start outside of the window sends nothing, as for one cluster. */
export async function endRound(
  session: RoundSession,
  judge: RoundJudge | undefined,
  stop: RoundStop,
): Promise<RoundOutcome> {
  const { request, only } = session.asked
  const end = withRejection(stop, judge?.rejectedError())
  const { failedIn, runError, wait, isDone, isIdle } = end
  const found = (judge ? await readRows(session, judge) : []).filter(({ context }) => context === (only ?? context))
  const rows = isIdle ? found.map(asIdle) : found
  const outcome = { ...endingOfRound(session, end, rows), round: judge?.round.number, rows, failedIn, runError }
  // The run of a line for one cluster has said what it did, and the round as a whole has not succeeded.
  const isSilent = outcome.error ? outcome.error.kind === 'OutsideWindow' : only !== undefined
  if (!request.isDryRun && request.mode !== 'abort' && !isSilent) await notify(session, outcome, end)
  return { ...outcome, round: isIdle ? undefined : outcome.round, waitsFor: isDone ? undefined : wait?.message }
}
