/**
 * Performs one command line that has a file with waves: it reaches every cluster, has one plan confirmed, and drives the
 * round as far as its time allows. It prints nothing, and keeps no state outside of the clusters.
 */

import { accountOfLeftOut } from '../../api/node-outcomes.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import { canonicalJson } from '../../base/canonical-json.ts'
import { type AppliedCommand, appliedCommands, refuseCorrectedChange } from '../../core/maintain/changed-command.ts'
import { type MaintainRequest, RunError } from '../../core/maintain/maintain-request.ts'
import { saltOf } from '../../core/maintain/prepare.ts'
import { receiptFor } from '../../core/maintain/receipts.ts'
import { changeOf } from '../../core/maintain/record.ts'
import { lacksProof } from '../../core/maintain/rounds/plan-round.ts'
import type { Round } from '../../core/maintain/rounds/round.ts'
import {
  droppedClusters,
  hasReached,
  isFinishedIn,
  latestRound,
  type RoundMark,
  roundToWorkOn,
} from '../../core/maintain/rounds/round-mark.ts'
import type { RolloutPlan } from '../../core/nodes/state/cluster-insight.ts'
import { isKubeError } from '../../kube/errors.ts'
import type { Caller } from '../caller.ts'
import { listNodes } from '../node-marks.ts'
import { digestOf, performRun } from '../run.ts'
import { endOfWork, refuseLiveRun } from '../session.ts'
import { ClusterWatch, MAX_ANSWER_MS } from './cluster-watch.ts'
import { abortRound, endMarks, endRound, type Venue } from './end-round.ts'
import type { ClusterPlan, RoundCaller, RoundOutcome, RoundRequest } from './round-caller.ts'
import { RoundDriver, requestIn, sameClusterError } from './round-driver.ts'

export function roundOf(
  request: MaintainRequest,
  caller: Pick<Caller, 'virtual'>,
  { number, edition }: Pick<Round, 'number' | 'edition'>,
): Round {
  const digest = digestOf(request, caller, saltOf({ ...request.options, edition }, ''))
  return {
    number,
    edition,
    digest,
    selection: canonicalJson(request.selection),
    isAppliedOnce: request.options.isAppliedOnce === true,
  }
}

/** Waits for the first answer of every cluster, but not for ever. */
async function reach({ watches, first, asked }: Venue): Promise<void> {
  const reached = new AbortController()
  await Promise.race([
    Promise.all(watches.map((watch) => watch.refresh())),
    first.cluster.clock.after(MAX_ANSWER_MS, reached.signal),
  ])
  reached.abort()
  first.caller.cancel.throwIfAborted()
  const error = sameClusterError(watches) ?? watches.find(({ denial }) => denial)?.denial
  if (error) throw error
  for (const { context, reading } of watches)
    if (context === (asked.only ?? context)) refuseLiveRun(reading?.live && `in ${context}, ${reading.live}`)
}

/** Reads the receipts in all clusters that answer. `highest` is the highest number of a round in any of them. */
async function readReceipts({
  watches,
  asked: { request },
}: Venue): Promise<{ highest: number; had: AppliedCommand[] }> {
  let highest = 0
  const had: AppliedCommand[] = []
  for (const { cluster, context } of watches.filter(({ state }) => !state.silence)) {
    const nodes = await listNodes(cluster.client)
    const rounds = nodes.map((node) => receiptFor(node, changeOf(request.options))?.round ?? 0)
    highest = Math.max(highest, ...rounds.filter(Number.isSafeInteger))
    for (const { name, digest } of appliedCommands(request, nodes, cluster.clock.now()))
      had.push({ name: `${context}/${name}`, digest })
  }
  return { highest, had }
}

/** Returns the round to work on, and whether a cluster knows it already. */
async function findRound(venue: Venue, marks: readonly RoundMark[]): Promise<{ round: Round; isOpen: boolean }> {
  const { asked, watches, first } = venue
  const { highest, had } = await readReceipts(venue)
  const round = {
    ...roundOf(asked.request, first.caller, roundToWorkOn(marks, highest, asked.isEdited)),
    clusters: watches.map(({ context, id }) => ({ context, id })),
  }
  const latest = latestRound(marks)
  const isOpen = latest?.number === round.number
  if (!isOpen && !asked.isEdited && latest?.ended !== 'Aborted')
    refuseCorrectedChange(changeOf(asked.request.options), round.digest, had)
  if (!asked.skipsGate) requireSameClusters(marks, round)
  return { round, isOpen }
}

const hasWork = ({ totalNodes, leftOut }: RolloutPlan, { isScheduled }: MaintainRequest): boolean =>
  totalNodes > 0 || leftOut.some(({ node, ...why }) => accountOfLeftOut({ name: node, ...why }).isLeft || !isScheduled)

/** The user's decisions about single nodes are meant for the named cluster alone. */
function dryRunOf({ request, only }: RoundRequest, round: Round, { context, reading }: ClusterWatch): MaintainRequest {
  const { skip: _ofNamed, ...options } = request.options
  const ofOthers = context !== (only ?? context) && ({ mode: 'start', retry: [], assumeDone: [], options } as const)
  const choosesNodes = !hasReached(reading?.mark, round) || isFinishedIn(reading?.mark, round)
  return requestIn({ ...request, ...ofOthers, isDryRun: true }, round, { needsProof: false, choosesNodes })
}

function clusterPlanOf(
  { context, reading }: ClusterWatch,
  request: MaintainRequest,
  plan: RolloutPlan | undefined,
  error: RunError | undefined,
): Omit<ClusterPlan, 'wave'> {
  if (error?.kind === 'Invalid') throw error
  const refusal =
    error ?? (plan?.refused && new RunError('Refused', 'the run is refused', { why: plan.refused.message }))
  const isDue = !plan || !!refusal || !!reading?.hasRun || hasWork(plan, request)
  return { context, plan, isDue, refusal, note: reading?.freeze && `it is ${reading.freeze}` }
}

/** Makes the plan of one cluster with a dry run. A cluster whose plan is unknown counts as due, so that it stays behind the gate. */
async function preview(
  { asked, caller }: Venue,
  round: Round,
  watch: ClusterWatch,
): Promise<Omit<ClusterPlan, 'wave'>> {
  const { context, reading, state } = watch
  if (state.silence) return { context, isDue: true, note: `it does not answer: ${state.silence.message}` }
  if (isFinishedIn(reading?.mark, round) && context !== asked.only)
    return { context, isDue: false, note: 'it is finished' }
  const request = dryRunOf(asked, round, watch)
  const connection = await caller.connect(context)
  let plan: RolloutPlan | undefined
  try {
    const { error } = await performRun(request, connection.cluster, {
      ...connection.caller,
      say: (kind, text) => (kind === 'Info' ? undefined : connection.caller.say(kind, text)),
      async showPlan(choice) {
        plan = choice.plan
      },
    })
    return clusterPlanOf(watch, request, plan, error)
  } catch (error) {
    if (!isKubeError(error)) throw error
    return { context, isDue: true, note: `it does not answer: ${error.message}` }
  } finally {
    connection.close()
  }
}

/** A watching process notes the time once a minute. */
const MIN_UNWATCHED_MS = 120_000

function describeUnwatched({ watches }: Venue, round: Round): string | undefined {
  const gaps = watches.flatMap(({ context, state: { mark, now } }) => {
    const since = hasReached(mark, round) && mark?.watchedUntil
    return since && now - Date.parse(since) > MIN_UNWATCHED_MS
      ? `${context} from ${since} to ${formatTimestamp(now)}`
      : []
  })
  return gaps.length === 0 ? undefined : `Nobody has watched ${gaps.join(', and ')}`
}

function requireSameClusters(marks: readonly RoundMark[], round: Round): void {
  const dropped = droppedClusters(marks, round).join(', ')
  if (dropped === '') return
  throw new RunError('Refused', `round ${round.number} is unfinished, and the file no longer has ${dropped}`, {
    why: 'the later waves would get a command that has not passed there, and a failed run there would be forgotten',
    fix: `put ${dropped} back into the file; to go on without it, then give the round up with --abort, and only after that take it out again`,
  })
}

/** Marks the clusters without due nodes in which one node will get the command again, so that the plan does not hide that drain. */
const withRepeats = (
  { asked: { waves }, watches }: Venue,
  round: Round,
  plans: readonly ClusterPlan[],
): ClusterPlan[] =>
  plans.map((plan, at) => {
    const [wave, mark] = [waves[plan.wave - 1], watches[at]?.reading?.mark]
    const isNeeded = !plan.isDue && plans.some((later) => later.wave > plan.wave && later.isDue)
    return isNeeded && wave && lacksProof({ wave, mark }, round) ? { ...plan, repeats: true } : plan
  })

async function planAndDrive(venue: Venue): Promise<RoundOutcome> {
  const { asked, caller, watches, first } = venue
  const { request, waves } = asked
  await reach(venue)
  const time = endOfWork({ request, ...first })
  const marks = watches.flatMap(({ reading }): RoundMark | [] => reading?.mark ?? [])
  const { round, isOpen } = await findRound(venue, marks)
  const unwatched = describeUnwatched(venue, round)
  const plans: ClusterPlan[] = []
  // One dry run at a time needs the memory of one.
  for (const watch of watches)
    plans.push({
      ...(await preview(venue, round, watch)),
      wave: waves.findIndex(({ contexts }) => contexts.includes(watch.context)) + 1,
    })
  await caller.showPlan(round, withRepeats(venue, round, plans))
  if (unwatched) caller.say('Info', `${unwatched}.`)
  if (request.isDryRun) return { round: round.number, rows: [], refusesPlan: plans.some(({ refusal }) => refusal) }
  if (!isOpen && !plans.some(({ isDue }) => isDue) && request.mode === 'start')
    return await endRound(venue, { ...round, number: round.number - 1 }, { ...time, isDone: true, isIdle: true })
  await caller.confirm(withRepeats(venue, round, plans))
  const isDue = (context: string): boolean => plans.some((one) => one.context === context && one.isDue)
  const driver = new RoundDriver(
    { ...asked, round, caller, clock: first.cluster.clock, until: time.until },
    watches,
    isDue,
  )
  // The readings are as old as the plan, and as the user's answer.
  await Promise.race([
    Promise.all(watches.map((watch) => watch.refresh())),
    first.cluster.clock.after(MAX_ANSWER_MS, first.caller.cancel),
  ])
  for (const watch of watches)
    venue.loops.push(watch.follow(driver.wake).catch(driver.crash), watch.judge(round, driver.wake).catch(driver.crash))
  const end = await driver.drive()
  if (end.isDone && watches.every(({ reading }) => isFinishedIn(reading?.mark, round)))
    await endMarks(venue, round, 'Finished')
  return { ...(await endRound(venue, round, { ...time, ...end })), unwatched }
}

/** @throws whatever a callback throws. A cluster that does not answer is part of the outcome. */
export async function performRound(asked: RoundRequest, caller: RoundCaller): Promise<RoundOutcome> {
  const closing = new AbortController()
  const contexts = asked.waves.flatMap((wave) => wave.contexts)
  const connections = (await Promise.all(contexts.map((context) => caller.connect(context)))).map((connection) => ({
    ...connection,
    caller: { ...connection.caller, cancel: AbortSignal.any([caller.cancel, closing.signal]) },
  }))
  const watches = connections.map((connection, at) => new ClusterWatch(contexts[at] ?? '', connection, asked.request))
  const [first] = connections
  if (first === undefined) throw new TypeError('a round needs a cluster')
  const venue: Venue = { asked, caller, watches, first, loops: [] }
  try {
    if (asked.request.mode !== 'abort') return await planAndDrive(venue)
    await reach(venue)
    return await abortRound(venue)
  } catch (error) {
    if (!(error instanceof RunError)) throw error
    return await endRound(venue, undefined, { isDone: false, error })
  } finally {
    closing.abort()
    for (const connection of connections) connection.close()
    await Promise.all(venue.loops)
  }
}
