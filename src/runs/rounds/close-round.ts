/** Closes a round that is over: one that is finished, one that has grown too old, and one that a person gives up. */

import { formatTimestamp } from '../../api/timestamp.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { abortedEnding, endingOf } from '../../core/maintain/end/ending.ts'
import { type MaintainRequest, RunError } from '../../core/maintain/maintain-request.ts'
import { newRejection, rejectionOf } from '../../core/maintain/rounds/decisions.ts'
import type { Round } from '../../core/maintain/rounds/round.ts'
import { laterWavesOf, latestRound, type RoundMark, storedRound } from '../../core/maintain/rounds/round-mark.ts'
import { hasTraces } from '../node-marks.ts'
import { askUser } from '../require-rights.ts'
import type { ClusterWatch } from './cluster-watch.ts'
import { notify } from './end-round.ts'
import type { RoundOutcome } from './round-caller.ts'
import { decisionsIn, markIn, RoundJudge } from './round-judge.ts'
import { awaitNodes, marksIn, type RoundSession, refreshAll, runIn } from './round-session.ts'
import { readRows } from './round-status.ts'

type Ended = NonNullable<RoundMark['ended']>

/** Marks the round as ended in each cluster that it has reached. One mark suffices, so a cluster that does not answer is left as it is. */
async function endMarks(session: RoundSession, round: Round, ended: Ended): Promise<void> {
  const { asked, watches, caller } = session
  for (const watch of watches.filter(({ state }) => !state.silence)) {
    // A change that is applied once keeps its evidence for a further round anyway.
    const isAwaited =
      !round.isAppliedOnce && laterWavesOf(watch.context, asked.waves, round, markIn(watches)) === 'Waiting'
    const asEnded = (mark: RoundMark): RoundMark =>
      omitUndefined<RoundMark>({ ...mark, ended, firstRound: isAwaited ? (mark.firstRound ?? mark.number) : undefined })
    const isMarked = await watch.update(({ mark }) =>
      mark?.number === round.number && !mark.ended ? { mark: asEnded(mark) } : undefined,
    )
    if (!isMarked)
      caller.say(
        'Warning',
        `warning: ${watch.context} does not know that the round has ended: ${watch.state.silence?.message}`,
      )
  }
  const { gate } = decisionsIn(watches)
  if (gate?.clusters.length)
    await new RoundJudge(asked, watches, round, 'Stores').decide({
      gate: { revision: gate.revision + 1, clusters: [], checks: 0 },
    })
}

async function abortIn(
  { caller }: RoundSession,
  context: string,
  request: MaintainRequest,
): Promise<RunError | undefined> {
  const outcome = await runIn(caller, context, request, () => ({ receivers: [] }))
  return typeof outcome === 'string' ? lostError(context, outcome) : outcome.error
}

const lostError = (context: string, why: string): RunError =>
  new RunError('Lost', `${context} does not answer, and may still have a run`, {
    why,
    fix: 'repeat the abort once it answers',
  })

/**
 * Ends the round, and the runs that it has left with blocked or failed nodes, which would refuse every other change. The run
 * of a schedule stays: it lets other changes go ahead, and remembers which nodes have failed, and since when it waits for a job.
 */
export async function closeRound(session: RoundSession, round: Round, ended: Exclude<Ended, 'Aborted'>): Promise<void> {
  const request = { ...session.asked.request, mode: 'abort', hasSelectors: false, keepsVerdict: true } as const
  for (const { context, reading, state } of session.watches) {
    if (!reading?.record || reading.record.options.scheduled || state.silence) continue
    const error = await abortIn(session, context, request)
    if (error)
      session.caller.say(
        'Warning',
        `warning: ${context} keeps an unfinished run, which your line with --context and --abort removes: ${error.message}`,
      )
  }
  await endMarks(session, round, ended)
}

/** The rejection is stored first, so that a process which dies between the two leaves no round that the next night would begin anew. */
async function rejectAndEnd(session: RoundSession, judge: RoundJudge): Promise<void> {
  const { round } = judge
  const { asked, watches, first } = session
  const { cluster } = watches.find(({ state }) => !state.silence) ?? first
  const time = formatTimestamp(cluster.clock.now())
  const cause = [
    `${await askUser(cluster, first.caller.cancel)} has aborted its round`,
    asked.request.options.reason ?? [],
  ]
    .flat()
    .join(': ')
  const rejections = rejectionOf(judge.decisions, round)
    ? []
    : [newRejection(round, { cause, nodes: [], workloads: [] }, time)]
  if ((await judge.decide({ rejections, present: { digest: round.baseDigest, time } })).length === 0)
    throw new RunError('Lost', 'no cluster of the file has stored the abort', {
      fix: 'check the connection, and repeat the abort',
    })
  await endMarks(session, round, 'Aborted')
  const ending = abortedEnding(`${cause}, so the command is rejected`, judge.rejectedError()?.advice.fix)
  await notify(session, { round: round.number, rows: [], ...ending }, { isDone: false })
}

/** An abort has no command, so it is about the one that the round had last. */
const openRound = (marks: readonly RoundMark[]): Round | undefined =>
  latestRound(marks)?.ended ? undefined : storedRound(marks, false)

/** The nodes keep the marks of a run whose record was deleted. */
const hasSomethingToAbort = ({ reading, objects }: ClusterWatch): boolean =>
  reading?.record !== undefined || (reading?.hasRun === false && objects.nodes?.some(hasTraces) === true)

/** Rejects the round's command, and gives up the round and its runs. With `--context`, it gives up only that cluster's run. */
export async function abortRound(session: RoundSession): Promise<RoundOutcome> {
  const { asked, caller, watches } = session
  const { request, only } = asked
  const inScope = watches.filter(({ context }) => context === (only ?? context))
  const open = only === undefined ? openRound(marksIn(session)) : undefined
  const judge = open && !request.isDryRun ? new RoundJudge(asked, watches, open, 'Stores') : undefined
  await awaitNodes(session)
  const withRun = inScope.filter(hasSomethingToAbort)
  if (!request.isDryRun && (open || withRun.length > 0)) await caller.confirm('abort')
  // The round ends first, so that a process which is waiting starts no run between two of the aborts.
  if (judge) await rejectAndEnd(session, judge)
  const errors = inScope.map(({ context, state: { silence } }) => silence && lostError(context, silence.message))
  for (const { context } of withRun) errors.push(await abortIn(session, context, request))
  await refreshAll(session)
  // An abort lacks the selectors and `olderThan` too, without which any count of nodes would mislead.
  const rows = (judge ? await readRows(session, judge) : []).map((row) => ({ ...row, nodes: [], controlNodes: [] }))
  const error = errors.find(Boolean)
  return {
    ...(error ? endingOf({ error }) : abortedEnding('')),
    round: open?.number,
    rows,
    verdict: 'Aborted',
  }
}
