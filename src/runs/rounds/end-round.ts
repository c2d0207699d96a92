/** Ends the work of one process on a round: it gives the verdict, tells the receivers, and closes a round that is over. */

import { hash } from 'node:crypto'
import { describeCauses, MAX_NAMED_NODES } from '../../api/node-outcomes.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { RunError } from '../../core/maintain/maintain-request.ts'
import { changeOf, RUN_OBJECT } from '../../core/maintain/record.ts'
import { fixInRound } from '../../core/maintain/requests.ts'
import type { Round } from '../../core/maintain/rounds/round.ts'
import { latestRound, type RoundMark } from '../../core/maintain/rounds/round-mark.ts'
import { describeError } from '../../core/maintain/verdict.ts'
import { isKubeError } from '../../kube/errors.ts'
import { performRun } from '../run.ts'
import { type LastEvent, RunNotifier } from '../run-notifier.ts'
import type { Session } from '../session.ts'
import type { ClusterWatch } from './cluster-watch.ts'
import { updateMark } from './mark-store.ts'
import type { Connection, RoundCaller, RoundOutcome, RoundRequest } from './round-caller.ts'
import type { RoundEnd } from './round-driver.ts'
import { type ClusterRow, describeRow, rowsOf, sightCluster } from './round-status.ts'

/** The clusters of a round, and whoever has asked for it. */
export interface Venue {
  readonly asked: RoundRequest
  readonly caller: RoundCaller
  readonly watches: readonly ClusterWatch[]
  /** The connection whose clock times the round. */
  readonly first: Connection
  /** The loops that have to end before the process does. */
  readonly loops: Promise<void>[]
}

/** Marks the round as ended in each cluster that it has reached. One mark suffices, so a cluster that does not answer is left as it is. */
export async function endMarks(
  { asked, watches, caller }: Venue,
  { number }: Pick<Round, 'number'>,
  ended: NonNullable<RoundMark['ended']>,
): Promise<void> {
  for (const { cluster, context } of watches.filter(({ state }) => !state.silence))
    await updateMark(cluster, changeOf(asked.request.options), (mark) =>
      mark?.number === number && !mark.ended ? { ...mark, ended } : undefined,
    ).catch((error: unknown) => {
      if (!isKubeError(error)) throw error
      caller.say('Warning', `warning: ${context} does not know that the round has ended: ${error.message}`)
    })
}

async function abortIn({ asked: { request }, caller }: Venue, context: string): Promise<RunError[]> {
  const connection = await caller.connect(context)
  try {
    const outcome = await performRun({ ...request, clusterOptions: connection.clusterOptions }, connection.cluster, {
      ...connection.caller,
      confirm: async () => undefined,
    })
    await connection.report(outcome)
    return outcome.error ? [outcome.error] : []
  } finally {
    connection.close()
  }
}

async function rowsIn({ asked: { request, waves }, watches }: Venue, round: Round): Promise<ClusterRow[]> {
  return rowsOf(
    waves,
    await Promise.all(watches.map(({ context, cluster }) => sightCluster(context, cluster, request))),
    round,
  )
}

const asIdle = (row: ClusterRow): ClusterRow => (row.state === 'Waiting' ? { ...row, state: 'Idle' } : row)

/** Gives up the change's run in each cluster, and then the round. With `--context`, it gives up only that cluster's run. */
export async function abortRound(venue: Venue): Promise<RoundOutcome> {
  const { asked, caller, watches } = venue
  const { request, only } = asked
  const inScope = watches.filter(({ context }) => context === (only ?? context))
  const marks = watches.flatMap(({ reading }) => reading?.mark ?? [])
  const latest = latestRound(marks)
  const open = only === undefined && latest?.ended === undefined ? latest : undefined
  const withRun = inScope.filter(({ reading }) => reading?.hasRun)
  if (!request.isDryRun && (open || withRun.length > 0)) await caller.confirm('abort')
  // The round ends first, so that a process which is waiting starts no run between two of the aborts.
  if (open && !request.isDryRun) await endMarks(venue, open, 'Aborted')
  const errors = inScope.flatMap(({ context, state: { silence } }) =>
    silence
      ? new RunError('Lost', `${context} does not answer, and may still have a run`, {
          why: silence.message,
          fix: 'repeat the abort once it answers',
        })
      : [],
  )
  for (const { context } of withRun) errors.push(...(await abortIn(venue, context)))
  // An abort has no command, so the table is about the one that the round had last.
  const lastMark = marks
    .filter(({ number }) => number === open?.number)
    .sort((a, b) => a.startedAt.localeCompare(b.startedAt))
    .at(-1)
  const rows = lastMark && !request.isDryRun ? await rowsIn(venue, { ...lastMark, isAppliedOnce: false }) : []
  // It lacks the selectors and `olderThan` too, without which any count of nodes would mislead.
  return {
    round: open?.number,
    rows: rows.map((row) => ({ ...row, nodes: [], controlNodes: [] })),
    verdict: 'Aborted',
    error: errors[0],
  }
}

type Ending = Pick<RoundEnd, 'isDone'> &
  Partial<RoundEnd> &
  Pick<Session, 'endsWithWindow'> & { readonly isIdle?: boolean }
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
  const isSound = wait?.kind === 'Bake' || (finished > 0 && wait?.kind !== 'Trouble')
  const error = new RunError('Postponed', `${what}, and the round is unfinished`, advice)
  return isSound ? { verdict: 'Unfinished', error: endsWithWindow ? undefined : error } : { verdict: 'Blocked', error }
}

function judge(end: Ending, rows: readonly ClusterRow[]): Judgement {
  const error = end.error ?? (end.isIdle ? undefined : leftError(rows))
  if (error) return { verdict: VERDICTS[error.kind], error }
  return end.isDone ? { verdict: 'Succeeded' } : judgeTimeEnd(end)
}

const isSettled = ({ state }: ClusterRow): boolean => state === 'Finished' || state === 'Baking' || state === 'Idle'

function eventOf(
  { verdict, error }: Judgement,
  rows: readonly ClusterRow[],
  { asked }: Venue,
  { failedIn }: Ending,
): LastEvent {
  // The error of a cluster's run may quote the output of a check, and that run has sent its own message.
  const cause = failedIn === undefined ? error && describeError(error) : `the run in ${failedIn} has stopped it`
  const isUrgent =
    verdict === 'Blocked' || (verdict === 'Refused' && asked.request.isScheduled && !error?.advice.waitsFor)
  return omitUndefined<LastEvent>({
    event: verdict,
    reason: error ? NodeReason.PreflightFailed : NodeReason.Healthy,
    message: [cause ?? [], rows.map(describeRow)].flat().join('. '),
    urgent: isUrgent || undefined,
    remedy: failedIn === undefined ? error?.advice.fix : fixInRound(error?.advice.fix, failedIn),
    keepsAlert: (error === undefined && asked.only !== undefined && !rows.every(isSettled)) || undefined,
  })
}

async function notify(
  venue: Venue,
  { round: number, rows }: Pick<RoundOutcome, 'round' | 'rows'>,
  event: LastEvent,
  end: Ending,
): Promise<void> {
  const { asked, caller, first, watches } = venue
  const { change, reason } = asked.request.options
  const name = asked.only ?? watches.map(({ context }) => context).join(', ')
  // A cluster's run has paged somebody already, and a line for one cluster must not hide that another is in trouble.
  const [isPaged, isSound] = [end.failedIn !== undefined, !rows.some(({ state }) => state === 'Failed')]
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
  const isIdle =
    !end.finished &&
    (event.event === 'Succeeded' || event.event === 'Unfinished') &&
    (end.isIdle === true || !end.isDone)
  for (const { receiver, why } of await notifier.finish([event], {
    run: String(number ?? 'of waves'),
    isIdle,
    signal: first.caller.kill,
  }))
    caller.say('Warning', `warning: ${receiver} has missed notifications: ${why}`)
}

/** `round` is undefined if the line was refused before it had one. A start outside of the window sends nothing, as for one cluster. */
export async function endRound(venue: Venue, round: Round | undefined, end: Ending): Promise<RoundOutcome> {
  const { asked } = venue
  const { request } = asked
  const found = round ? await rowsIn(venue, round) : []
  const rows = end.isIdle ? found.map(asIdle) : found
  const judgement = judge(
    end,
    rows.filter(({ context }) => context === (asked.only ?? context)),
  )
  const isSilent =
    request.isDryRun || request.mode === 'abort' || (round === undefined && end.error?.kind === 'Postponed')
  if (!isSilent) await notify(venue, { round: round?.number, rows }, eventOf(judgement, rows, venue, end), end)
  return { round: end.isIdle ? undefined : round?.number, rows, ...judgement, failedIn: end.failedIn }
}
