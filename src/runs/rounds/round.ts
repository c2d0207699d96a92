/**
 * Performs one command line that has a file with waves: it reaches every cluster, has one plan confirmed, and drives the
 * round as far as its time allows. It prints nothing, and keeps no state outside of the clusters.
 */

import { parseDuration } from '../../api/duration.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import { DAY_MS } from '../../base/day.ts'
import { appliedCommands, refuseCorrectedChange } from '../../core/maintain/command/changed-command.ts'
import { endingOf } from '../../core/maintain/end/ending.ts'
import { RunError } from '../../core/maintain/maintain-request.ts'
import { receiptFor } from '../../core/maintain/receipts/receipts.ts'
import { changeOf } from '../../core/maintain/record/record.ts'
import { type Decisions, decisionsOfStart, describeRejection } from '../../core/maintain/rounds/decisions.ts'
import { waitForOthers } from '../../core/maintain/rounds/plan-round.ts'
import { type Round, usesRoundStart } from '../../core/maintain/rounds/round.ts'
import { expiredError, weakenedError } from '../../core/maintain/rounds/round-errors.ts'
import {
  hasReached,
  isFinishedIn,
  latestRound,
  roundToWorkOn,
  storedRound,
  withRoundStart,
} from '../../core/maintain/rounds/round-mark.ts'
import { plannedNodes } from '../../core/maintain/start/next-night.ts'
import { momentOf } from '../../core/nodes/state/run-facts.ts'
import { ifKubeError } from '../../kube/errors.ts'
import { endOfWork, refuseLiveRun, type WorkTime } from '../session.ts'
import { approve } from './approve.ts'
import { abortRound, closeRound } from './close-round.ts'
import { ClusterProgress } from './cluster-progress.ts'
import { endRound, type RoundStop } from './end-round.ts'
import { openChanges } from './mark-store.ts'
import { endOfDryRun, previewAll, withRepeats } from './preview-round.ts'
import type { ClusterPlan, RoundCaller, RoundOutcome, RoundRequest } from './round-caller.ts'
import { RoundDriver } from './round-driver.ts'
import { type Role, RoundJudge, wordingOf } from './round-judge.ts'
import {
  awaitNodes,
  gateOf,
  inRoundSession,
  marksIn,
  type RoundSession,
  reach,
  refreshAll,
  roundOf,
  weakeningsIn,
} from './round-session.ts'
import { MAX_UNWATCHED_MS } from './round-status.ts'

function describeUnwatched({ watches }: RoundSession, round: Round): string | undefined {
  const gaps = watches.flatMap(({ context, state: { mark, now } }) => {
    const since = hasReached(mark, round) && mark?.watchedUntil
    return since && now - Date.parse(since) > MAX_UNWATCHED_MS
      ? `${context} from ${since} to ${formatTimestamp(now)}`
      : []
  })
  return gaps.length === 0 ? undefined : `Nobody has watched ${gaps.join(', and ')}`
}

function requireSameGate(session: RoundSession): void {
  const weakenings = weakeningsIn(session)
  if (weakenings.length > 0) throw weakenedError(weakenings, wordingOf(session.asked))
}

/** Returns the round to work on. The receipts know its number too, and outlast a mark that was deleted or restored. */
function findRound(session: RoundSession): Round {
  const { asked, watches, first } = session
  const { request, isEdited } = asked
  const change = changeOf(request.options)
  const marks = marksIn(session)
  const numbers = watches.flatMap(
    ({ objects }) => objects.nodes?.map((node) => receiptFor(node, change)?.round ?? 0) ?? [],
  )
  const highest = numbers.filter(Number.isSafeInteger).reduce((a, b) => Math.max(a, b), 0)
  const round = withRoundStart(roundOf(session, roundToWorkOn(marks, highest, isEdited)), marks)
  const latest = latestRound(marks)
  const had = watches.flatMap(({ context, objects }) =>
    appliedCommands(request, objects.nodes ?? [], first.cluster.clock.now()).map(({ name, digest }) => ({
      name: `${context}/${name}`,
      digest,
    })),
  )
  if (latest?.number !== round.number && !isEdited && latest?.ended !== 'Aborted')
    refuseCorrectedChange(change, round.digest, had)
  if (!asked.skipsGate) requireSameGate(session)
  return round
}

const DEFAULT_PERIOD_MS = 7 * DAY_MS

/** Returns true if more than so many periods of the change have passed since that time. */
const isPastPeriod = ({ asked, first }: RoundSession, time: string, periods = 1): boolean =>
  first.cluster.clock.now() - momentOf(time, 0) >
  periods * (parseDuration(asked.request.options.olderThan) ?? DEFAULT_PERIOD_MS)

/** A round that ended before its own nodes are due would leave them out of the next one, for a whole period. */
const MAX_PERIODS = 1.25

function isTooOld(session: RoundSession, round: Round): boolean {
  const marks = marksIn(session).filter((mark) => hasReached(mark, round))
  const areDue =
    session.asked.request.options.olderThan === undefined ||
    marks.every(({ bakesFrom }) => bakesFrom === undefined || isPastPeriod(session, bakesFrom))
  return marks.some(({ startedAt }) => isPastPeriod(session, startedAt, areDue ? 1 : MAX_PERIODS))
}

/** Returns the error of a night that ends its round, because the other clusters would otherwise never get the next change. */
function expiryOf(session: RoundSession, judge: RoundJudge): RunError | undefined {
  const { round } = judge
  if (round.isAppliedOnce || !isTooOld(session, round)) return undefined
  const lacking = session.watches.filter(({ reading }) => !isFinishedIn(reading?.mark, round))
  const clusters = session.watches.map((watch) =>
    new ClusterProgress(watch, round, lacking.includes(watch)).observe(judge.stateOf(watch)),
  )
  const wait = waitForOthers(judge.observe(clusters))
  return wait === undefined
    ? undefined
    : expiredError(
        round.number,
        lacking.map(({ context }) => context),
        wait,
      )
}

/**
 * Returns true if the round is only for nodes that have joined, and its command installs what the last round has proven.
 * After one period, those packages are too old.
 */
function keepsProofs(session: RoundSession, round: Round, plans: readonly ClusterPlan[]): boolean {
  const {
    asked: { request },
    watches,
  } = session
  const marks = marksIn(session)
  const { roundStart } = withRoundStart(round, marks, true)
  if (!usesRoundStart(request.command) || latestRound(marks)?.ended !== 'Finished' || isPastPeriod(session, roundStart))
    return false
  return plans.every(({ plan, isDue }, at) => {
    const planned = new Set(plan && plannedNodes(plan))
    const nodes = watches[at]?.objects.nodes?.filter(({ metadata }) => planned.has(metadata.name))
    return (
      !isDue || (plan && nodes?.every((node) => receiptFor(node, changeOf(request.options))?.succeededAt === undefined))
    )
  })
}

async function drive(
  session: RoundSession,
  judge: RoundJudge,
  plans: readonly ClusterPlan[],
  until: number | undefined,
): Promise<RoundStop> {
  const { asked, caller, watches, first } = session
  const isDue = (context: string): boolean => plans.some((one) => one.context === context && one.isDue)
  const driver = new RoundDriver({ ...asked, judge, caller, clock: first.cluster.clock, until }, watches, isDue)
  const driven = new AbortController()
  for (const watch of watches) judge.follow(watch, driven.signal, driver.wake).catch(driver.crash)
  const end = await driver.drive().finally(() => driven.abort())
  await refreshAll(session)
  // A run that has just failed may have left what rejects the command.
  if (!end.isDone) await judge.judgeAll()
  else if (watches.every(({ reading }) => isFinishedIn(reading?.mark, judge.round)))
    await closeRound(session, judge.round, 'Finished')
  return end
}

const roleOf = ({ request }: RoundRequest): Role => (request.isDryRun ? 'Previews' : 'Stores')

const startOf = ({ first }: RoundSession, { decisions, round }: RoundJudge, isRetry: boolean): Decisions =>
  decisionsOfStart(decisions, round, isRetry, formatTimestamp(first.cluster.clock.now()))

/** A renamed change and a respelled command begin at the first wave, which is safe, but may not be what their author has meant. */
async function noteFreshStart(
  { asked, caller, first, watches }: RoundSession,
  { round, decisions }: RoundJudge,
): Promise<void> {
  if (watches.some(({ reading }) => hasReached(reading?.mark, round))) return
  const rejection = decisions.rejections.findLast(({ lifted }) => !lifted)
  if (rejection?.round === round.number)
    caller.say(
      'Info',
      `An earlier command was rejected ${describeRejection(rejection)}. This one begins at the first wave.`,
    )
  const isNew = watches.every(({ reading }) => reading && !reading.mark)
  for (const other of (isNew && (await openChanges(first.cluster).catch(ifKubeError()))) || [])
    caller.say(
      'Warning',
      `warning: a round of ${other} is unfinished; if ${asked.request.options.change} is its new name, end it with your line and --abort --change ${other}`,
    )
}

async function planAndDrive(session: RoundSession, judge: RoundJudge, time: WorkTime): Promise<RoundOutcome> {
  const { asked, caller, first } = session
  const { request } = asked
  const former = judge.round
  const expiry = expiryOf(session, judge)
  if (expiry)
    judge.round = { ...former, number: former.number + 1, roundStart: formatTimestamp(first.cluster.clock.now()) }
  const isOpen = latestRound(marksIn(session))?.number === judge.round.number
  await noteFreshStart(session, judge)
  const plans = await previewAll(session, judge)
  const keeps = !isOpen && keepsProofs(session, judge.round, plans)
  judge.round = withRoundStart(judge.round, marksIn(session), keeps)
  await caller.showPlan(judge.round, withRepeats(session, judge.round, plans))
  if (expiry) caller.say('Info', `This start ends round ${former.number}, because ${expiry.advice.why}.`)
  if (request.isDryRun) return { round: judge.round.number, rows: [], ...endOfDryRun(plans) }
  if (!isOpen && !expiry && !plans.some(({ isDue }) => isDue) && request.mode === 'start') {
    judge.round = { ...former, number: former.number - 1 }
    return await endRound(session, judge, { ...time, isDone: true, isIdle: true })
  }
  await caller.confirm(withRepeats(session, judge.round, plans))
  if (expiry) await closeRound(session, former, 'Expired')
  const gate = weakeningsIn(session).length === 0 && { gate: gateOf(session) }
  await judge.decide({ ...startOf(session, judge, asked.isEdited), ...gate })
  // The readings are as old as the plan, and as the user's answer.
  await refreshAll(session)
  judge.round = withRoundStart(judge.round, marksIn(session), keeps)
  return await endRound(session, judge, { ...time, ...(await drive(session, judge, plans, time.until)), expiry })
}

/** The last command may have done harm since its round ended, or before somebody edited it. */
async function judgeFormer(session: RoundSession, judge: RoundJudge): Promise<void> {
  const { asked, watches } = session
  const marks = marksIn(session)
  const round = storedRound(marks, judge.round.isAppliedOnce)
  if (round === undefined || marks.some((mark) => hasReached(mark, round) && hasReached(mark, judge.round))) return
  const former = new RoundJudge(asked, watches, round, roleOf(asked))
  await former.judgeAll().finally(() => former.leave())
  await judge.decide(former.decisions)
}

/** What has happened since the last process is judged first, and stored even if the user then declines the plan. */
async function judgeAndDrive(session: RoundSession, judge: RoundJudge, time: WorkTime): Promise<RoundOutcome> {
  const { asked, caller } = session
  const unwatched = describeUnwatched(session, judge.round)
  if (unwatched) caller.say('Info', `${unwatched}.`)
  await judgeFormer(session, judge)
  await judge.judgeAll()
  const error = judge.rejectedError(startOf(session, judge, asked.isEdited))
  if (error === undefined || asked.request.retry.length > 0)
    return { ...(await planAndDrive(session, judge, time)), unwatched }
  await judge.decide(startOf(session, judge, false))
  return { ...(await endRound(session, judge, { ...time, isDone: false, error })), unwatched }
}

async function maintain(session: RoundSession): Promise<RoundOutcome> {
  const { asked, watches, first } = session
  const { request, only } = asked
  await reach(session)
  for (const { context, reading } of watches)
    if (context === (only ?? context)) refuseLiveRun(reading?.live && `in ${context}, ${reading.live}`)
  if (request.mode === 'abort') return await abortRound(session)
  const time = await endOfWork({ request, ...first })
  // The window may have opened only after a wait.
  if (request.windows.length > 0) await refreshAll(session)
  await awaitNodes(session)
  const judge = new RoundJudge(asked, watches, findRound(session), roleOf(asked))
  return await judgeAndDrive(session, judge, time).finally(() => judge.leave())
}

/** @throws whatever a callback throws. A cluster that does not answer is part of the outcome. */
export const performRound = (asked: RoundRequest, caller: RoundCaller): Promise<RoundOutcome> =>
  inRoundSession(asked, caller, (session) =>
    (asked.approves ? approve : maintain)(session).catch((error: unknown) => {
      if (!(error instanceof RunError)) throw error
      return asked.approves
        ? { rows: [], ...endingOf({ error }) }
        : endRound(session, undefined, { isDone: false, error })
    }),
  )
