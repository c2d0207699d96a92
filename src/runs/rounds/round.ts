/**
 * Performs one command line that has a file with waves: it reaches every cluster, has one plan confirmed, and drives the
 * round as far as its time allows. It prints nothing, and keeps no state outside of the clusters.
 */

import { parseDuration } from '../../api/duration.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import { DAY_MS } from '../../base/day.ts'
import { appliedCommands, refuseCorrectedChange } from '../../core/maintain/changed-command.ts'
import { endingOf } from '../../core/maintain/ending.ts'
import { RunError } from '../../core/maintain/maintain-request.ts'
import { plannedNodes } from '../../core/maintain/next-night.ts'
import { receiptFor } from '../../core/maintain/receipts.ts'
import { changeOf } from '../../core/maintain/record.ts'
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
import { momentOf } from '../../core/nodes/state/run-facts.ts'
import { ifKubeError } from '../../kube/errors.ts'
import { endOfWork, refuseLiveRun, type WorkTime } from '../session.ts'
import { approve } from './approve.ts'
import { abortRound, closeRound } from './close-round.ts'
import { endRound, type RoundStop } from './end-round.ts'
import { openChanges } from './mark-store.ts'
import { previewAll, withRepeats } from './preview-round.ts'
import type { ClusterPlan, RoundCaller, RoundOutcome, RoundRequest } from './round-caller.ts'
import { RoundDriver } from './round-driver.ts'
import { type Role, RoundJudge, wordingOf } from './round-judge.ts'
import { MAX_UNWATCHED_MS } from './round-status.ts'
import { Seat } from './seat.ts'
import { awaitNodes, gateOf, inVenue, marksIn, reach, refreshAll, roundOf, type Venue, weakeningsIn } from './venue.ts'

function describeUnwatched({ watches }: Venue, round: Round): string | undefined {
  const gaps = watches.flatMap(({ context, state: { mark, now } }) => {
    const since = hasReached(mark, round) && mark?.watchedUntil
    return since && now - Date.parse(since) > MAX_UNWATCHED_MS
      ? `${context} from ${since} to ${formatTimestamp(now)}`
      : []
  })
  return gaps.length === 0 ? undefined : `Nobody has watched ${gaps.join(', and ')}`
}

function requireSameGate(venue: Venue): void {
  const weakenings = weakeningsIn(venue)
  if (weakenings.length > 0) throw weakenedError(weakenings, wordingOf(venue.asked))
}

/** Returns the round to work on. The receipts know its number too, and outlast a mark that was deleted or restored. */
function findRound(venue: Venue): Round {
  const { asked, watches, first } = venue
  const { request, isEdited } = asked
  const change = changeOf(request.options)
  const marks = marksIn(venue)
  const numbers = watches.flatMap(
    ({ objects }) => objects.nodes?.map((node) => receiptFor(node, change)?.round ?? 0) ?? [],
  )
  const highest = numbers.filter(Number.isSafeInteger).reduce((a, b) => Math.max(a, b), 0)
  const round = withRoundStart(roundOf(venue, roundToWorkOn(marks, highest, isEdited)), marks)
  const latest = latestRound(marks)
  const had = watches.flatMap(({ context, objects }) =>
    appliedCommands(request, objects.nodes ?? [], first.cluster.clock.now()).map(({ name, digest }) => ({
      name: `${context}/${name}`,
      digest,
    })),
  )
  if (latest?.number !== round.number && !isEdited && latest?.ended !== 'Aborted')
    refuseCorrectedChange(change, round.digest, had)
  if (!asked.skipsGate) requireSameGate(venue)
  return round
}

const DEFAULT_PERIOD_MS = 7 * DAY_MS

/** Returns true if more than so many periods of the change have passed since that time. */
const isPastPeriod = ({ asked, first }: Venue, time: string, periods = 1): boolean =>
  first.cluster.clock.now() - momentOf(time, 0) >
  periods * (parseDuration(asked.request.options.olderThan) ?? DEFAULT_PERIOD_MS)

/** A round that ended before its own nodes are due would leave them out of the next one, for a whole period. */
const MAX_PERIODS = 1.25

function isTooOld(venue: Venue, round: Round): boolean {
  const marks = marksIn(venue).filter((mark) => hasReached(mark, round))
  const areDue =
    venue.asked.request.options.olderThan === undefined ||
    marks.every(({ bakesFrom }) => bakesFrom === undefined || isPastPeriod(venue, bakesFrom))
  return marks.some(({ startedAt }) => isPastPeriod(venue, startedAt, areDue ? 1 : MAX_PERIODS))
}

/** Returns the error of a night that ends its round, because the other clusters would otherwise never get the next change. */
function expiryOf(venue: Venue, judge: RoundJudge): RunError | undefined {
  const { round } = judge
  if (round.isAppliedOnce || !isTooOld(venue, round)) return undefined
  const lacking = venue.watches.filter(({ reading }) => !isFinishedIn(reading?.mark, round))
  const clusters = venue.watches.map((watch) =>
    new Seat(watch, round, lacking.includes(watch)).observe(judge.stateOf(watch)),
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
function keepsProofs(venue: Venue, round: Round, plans: readonly ClusterPlan[]): boolean {
  const {
    asked: { request },
    watches,
  } = venue
  const marks = marksIn(venue)
  const { roundStart } = withRoundStart(round, marks, true)
  if (!usesRoundStart(request.command) || latestRound(marks)?.ended !== 'Finished' || isPastPeriod(venue, roundStart))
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
  venue: Venue,
  judge: RoundJudge,
  plans: readonly ClusterPlan[],
  until: number | undefined,
): Promise<RoundStop> {
  const { asked, caller, watches, first } = venue
  const isDue = (context: string): boolean => plans.some((one) => one.context === context && one.isDue)
  const driver = new RoundDriver({ ...asked, judge, caller, clock: first.cluster.clock, until }, watches, isDue)
  const driven = new AbortController()
  for (const watch of watches) judge.follow(watch, driven.signal, driver.wake).catch(driver.crash)
  const end = await driver.drive().finally(() => driven.abort())
  await refreshAll(venue)
  // A run that has just failed may have left what rejects the command.
  if (!end.isDone) await judge.judgeAll()
  else if (watches.every(({ reading }) => isFinishedIn(reading?.mark, judge.round)))
    await closeRound(venue, judge.round, 'Finished')
  return end
}

const roleOf = ({ request }: RoundRequest): Role => (request.isDryRun ? 'Previews' : 'Stores')

const startOf = ({ first }: Venue, { decisions, round }: RoundJudge, isRetry: boolean): Decisions =>
  decisionsOfStart(decisions, round, isRetry, formatTimestamp(first.cluster.clock.now()))

/** A renamed change and a respelled command begin at the first wave, which is safe, but may not be what their author has meant. */
async function noteFreshStart(
  { asked, caller, first, watches }: Venue,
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

async function planAndDrive(venue: Venue, judge: RoundJudge, time: WorkTime): Promise<RoundOutcome> {
  const { asked, caller, first } = venue
  const { request } = asked
  const former = judge.round
  const expiry = expiryOf(venue, judge)
  if (expiry)
    judge.round = { ...former, number: former.number + 1, roundStart: formatTimestamp(first.cluster.clock.now()) }
  const isOpen = latestRound(marksIn(venue))?.number === judge.round.number
  await noteFreshStart(venue, judge)
  const plans = await previewAll(venue, judge)
  const keeps = !isOpen && keepsProofs(venue, judge.round, plans)
  judge.round = withRoundStart(judge.round, marksIn(venue), keeps)
  await caller.showPlan(judge.round, withRepeats(venue, judge.round, plans))
  if (expiry) caller.say('Info', `This start ends round ${former.number}, because ${expiry.advice.why}.`)
  if (request.isDryRun)
    return { round: judge.round.number, rows: [], refusesPlan: plans.some(({ refusal }) => refusal) }
  if (!isOpen && !expiry && !plans.some(({ isDue }) => isDue) && request.mode === 'start') {
    judge.round = { ...former, number: former.number - 1 }
    return await endRound(venue, judge, { ...time, isDone: true, isIdle: true })
  }
  await caller.confirm(withRepeats(venue, judge.round, plans))
  if (expiry) await closeRound(venue, former, 'Expired')
  const gate = weakeningsIn(venue).length === 0 && { gate: gateOf(venue) }
  await judge.decide({ ...startOf(venue, judge, asked.isEdited), ...gate })
  // The readings are as old as the plan, and as the user's answer.
  await refreshAll(venue)
  judge.round = withRoundStart(judge.round, marksIn(venue), keeps)
  return await endRound(venue, judge, { ...time, ...(await drive(venue, judge, plans, time.until)), expiry })
}

/** The last command may have done harm since its round ended, or before somebody edited it. */
async function judgeFormer(venue: Venue, judge: RoundJudge): Promise<void> {
  const { asked, watches } = venue
  const marks = marksIn(venue)
  const round = storedRound(marks, judge.round.isAppliedOnce)
  if (round === undefined || marks.some((mark) => hasReached(mark, round) && hasReached(mark, judge.round))) return
  const former = new RoundJudge(asked, watches, round, roleOf(asked))
  await former.judgeAll().finally(() => former.leave())
  await judge.decide(former.decisions)
}

/** What has happened since the last process is judged first, and stored even if the user then declines the plan. */
async function judgeAndDrive(venue: Venue, judge: RoundJudge, time: WorkTime): Promise<RoundOutcome> {
  const { asked, caller } = venue
  const unwatched = describeUnwatched(venue, judge.round)
  if (unwatched) caller.say('Info', `${unwatched}.`)
  await judgeFormer(venue, judge)
  await judge.judgeAll()
  const error = judge.rejectedError(startOf(venue, judge, asked.isEdited))
  if (error === undefined || asked.request.retry.length > 0)
    return { ...(await planAndDrive(venue, judge, time)), unwatched }
  await judge.decide(startOf(venue, judge, false))
  return { ...(await endRound(venue, judge, { ...time, isDone: false, error })), unwatched }
}

async function maintain(venue: Venue): Promise<RoundOutcome> {
  const { asked, watches, first } = venue
  const { request, only } = asked
  await reach(venue)
  for (const { context, reading } of watches)
    if (context === (only ?? context)) refuseLiveRun(reading?.live && `in ${context}, ${reading.live}`)
  if (request.mode === 'abort') return await abortRound(venue)
  const time = await endOfWork({ request, ...first })
  // The window may have opened only after a wait.
  if (request.windows.length > 0) await refreshAll(venue)
  await awaitNodes(venue)
  const judge = new RoundJudge(asked, watches, findRound(venue), roleOf(asked))
  return await judgeAndDrive(venue, judge, time).finally(() => judge.leave())
}

/** @throws whatever a callback throws. A cluster that does not answer is part of the outcome. */
export const performRound = (asked: RoundRequest, caller: RoundCaller): Promise<RoundOutcome> =>
  inVenue(asked, caller, (venue) =>
    (asked.approves ? approve : maintain)(venue).catch((error: unknown) => {
      if (!(error instanceof RunError)) throw error
      return asked.approves
        ? { rows: [], ...endingOf({ error }) }
        : endRound(venue, undefined, { isDone: false, error })
    }),
  )
