/**
 * Decides what a round does next, from what its clusters hold:
 *
 * 1. It stops if its command is rejected, if a cluster has failed, or if the trouble of a finished one has lasted.
 * 2. The present wave is the first one with a cluster that has not passed. Only clusters of that wave begin, and only with an approval if it needs one.
 * 3. There, a cluster without due nodes is marked as finished, and the others get a run, `maxClusters` at a time.
 * 4. A finished cluster without a proof gets one more run, if a later wave has due nodes.
 * 5. A failure, a freeze of a cluster that has begun, and trouble in a finished cluster hold every further node.
 */

import { formatDuration } from '../../../api/duration.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { asTyped } from '../../../base/shell-quoted.ts'
import { momentOf } from '../../nodes/state/run-facts.ts'
import type { RunError } from '../maintain-request.ts'
import { approvalOf, type Decisions, rejectionOf } from './decisions.ts'
import type { Trouble } from './judge-cluster.ts'
import type { Round, Wave } from './round.ts'
import {
  closedGateError,
  failedRunError,
  rejectedError,
  silentError,
  troubleError,
  unprovenError,
  voidError,
  type Wording,
} from './round-errors.ts'
import { countsFor, hasReached, isFinishedIn, type RoundMark } from './round-mark.ts'

export interface ClusterState {
  readonly context: string
  readonly id?: string | undefined
  /** The time by the cluster's own clock, with which its mark's times are compared. */
  readonly now: number
  /** Set while the cluster does not answer. The other fields are then those of its last answer. */
  readonly silence?: Trouble | undefined
  readonly mark?: RoundMark | undefined
  readonly freeze?: string | undefined
  /** Whether a run is at work there, in this process or in another. */
  readonly isWorking: boolean
  /** False if the plan has found no node that lacks the change. */
  readonly isDue: boolean
  /** Why its run has stopped, or is about to. */
  readonly failure?: string | undefined
  /** Set if that failure is from before this process, which then gives the cluster one more run. */
  readonly isRetried?: boolean
  /** What is wrong with a cluster that the round has reached. It is null if all is well, and undefined until that is known. */
  readonly problem?: Trouble | null | undefined
  /** Set if its proof has become void a second time since this process began. */
  readonly isVoidAgain?: boolean
  /** How many runs this process has started there since the cluster last lost its proof. */
  readonly runs: number
  /** Set if one of them has changed a node and looked for a proof. Another run would find none either. */
  readonly hasSoughtProof?: boolean
}

export interface RoundObserved extends Wording {
  readonly round: Round
  readonly decisions: Decisions
  readonly waves: readonly Wave[]
  readonly clusters: readonly ClusterState[]
  /** The only cluster that may get a run. */
  readonly only?: string | undefined
  readonly skipsGate?: boolean | undefined
  /** Set if the user has named nodes of that cluster with `--retry`. Those get even a rejected command. */
  readonly retries?: boolean
}

export interface Start {
  readonly context: string
  /** Whether the run has to end with a proof, for which it repeats the command on one node if none is due. */
  readonly needsProof: boolean
  /** Whether it chooses its nodes anew. Otherwise it keeps those that it chose when the round reached it. */
  readonly choosesNodes: boolean
}

export interface Wait {
  readonly kind: 'Work' | 'Check' | 'Bake' | 'Approval' | 'Freeze' | 'Silence' | 'Trouble' | 'Failure'
  readonly message: string
}

export interface RoundPlan {
  readonly start?: readonly Start[]
  /** The clusters to mark as finished without a run. */
  readonly pass?: readonly string[]
  readonly wait?: Wait
  readonly stop?: RunError
  /** Set if every cluster is finished, or the only one that may get a run. */
  readonly isDone?: true
}

type Member = ClusterState & { readonly wave: Wave; readonly index: number; readonly isFinished: boolean }

const membersOf = ({ round, waves, clusters }: RoundObserved): Member[] =>
  waves.flatMap((wave, index) =>
    clusters
      .filter(({ context }) => wave.contexts.includes(context))
      .map((one) => ({ ...one, wave, index, isFinished: isFinishedIn(one.mark, round) && !one.isWorking })),
  )

/** Returns when the cluster's bake time ends, in epoch milliseconds by its clock. */
export const bakedAt = ({ bakesFrom }: RoundMark, { bakeMs }: Wave): number => momentOf(bakesFrom, -bakeMs) + bakeMs

const hasDueAfter = (members: readonly Member[], index: number): boolean =>
  members.some((one) => one.index > index && !one.isFinished && one.isDue)

/** A wave that needs no moved pod still needs a node on which the command has succeeded, which is when its bake time begins. */
export const lacksProof = ({ wave, mark }: Pick<Member, 'wave' | 'mark'>, round: Round): boolean =>
  mark === undefined || !countsFor(mark, round) || (wave.requireProof ? mark.provenAt : mark.bakesFrom) === undefined

const silenceOf = ({ context, silence }: Member): Wait | undefined =>
  silence && { kind: 'Silence', message: `${context} does not answer: ${silence.message}` }

function troubleOf(member: Member): Wait | undefined {
  const { context, silence, problem } = member
  if (silence) return silenceOf(member)
  if (problem === undefined) return { kind: 'Check', message: `${context} has yet to be checked` }
  return problem === null ? undefined : { kind: 'Trouble', message: `${context} is not healthy: ${problem.message}` }
}

/** Returns the finished clusters whose health a cluster of this wave depends on. One of its own wave may be unreachable. */
const watchedFor = (members: readonly Member[], { index, context }: Member): Member[] =>
  members.filter(
    (one) => one.context !== context && one.isFinished && (one.index < index || (one.index === index && !one.silence)),
  )

/** A failure from before this process holds only its own wave, because a corrected command has to pass the earlier waves first. */
const isHeldByFailure = (member: Member, { failure, isRetried, isWorking, index }: Member): boolean =>
  failure !== undefined && (!isRetried || (index === member.index && (isWorking || !member.isRetried)))

function holdOn(observed: RoundObserved, members: readonly Member[], member: Member): Wait | undefined {
  const others = members.filter((one) => one !== member)
  const failed = others.find((one) => isHeldByFailure(member, one) && (observed.only === undefined || one.isWorking))
  if (failed) return { kind: 'Failure', message: `${failed.context} has failed: ${failed.failure}` }
  const frozen = others.find((one) => one.freeze !== undefined && one.mark?.number === observed.round.number)
  if (frozen) return { kind: 'Freeze', message: `${frozen.context} is ${frozen.freeze}` }
  // A cluster that has only just been finished is not checked yet, which need not pause a run beside it.
  const isKnown = (one: Member): boolean => one.problem !== undefined || one.silence !== undefined || !member.isWorking
  const [trouble] = watchedFor(members, member)
    .filter(isKnown)
    .flatMap((one) => troubleOf(one) ?? [])
  return trouble
}

/** Returns why no further node may begin in a cluster whose run is at work. */
export function holdOf(observed: RoundObserved, context: string): string | undefined {
  const members = membersOf(observed)
  const member = members.find((one) => one.context === context)
  return member && !observed.skipsGate ? holdOn(observed, members, member)?.message : undefined
}

/** Returns the error for a rejected command, unless the run of the nodes that the user has named is still to come. */
function rejectionStop(observed: RoundObserved, members: readonly Member[]): RunError | undefined {
  const rejection = rejectionOf(observed.decisions, observed.round)
  const isRepair = observed.retries && members.some(({ context, runs }) => context === observed.only && runs === 0)
  return rejection && !isRepair ? rejectedError(rejection, observed) : undefined
}

function stopOf(observed: RoundObserved, members: readonly Member[]): RunError | undefined {
  const { only } = observed
  const inScope = members.filter(({ context }) => context === (only ?? context))
  const failed = inScope.find(({ failure, isRetried, isWorking }) => failure !== undefined && !isRetried && !isWorking)
  if (failed) return failedRunError(failed.context, failed.failure)
  const voided = members.find(({ isVoidAgain }) => isVoidAgain)
  if (voided) return voidError(voided.context, voided.index + 1, voided.mark)
  const needed = inScope.filter((one) => (!one.isFinished && one.isDue) || (only !== undefined && one.runs === 0))
  const sick = needed.flatMap((one) => watchedFor(members, one)).find((one) => (one.silence ?? one.problem)?.hasLasted)
  if (sick?.silence) return silentError(sick.context, sick.silence.message)
  return sick?.problem ? troubleError(sick.context, sick.problem, observed) : undefined
}

/** Returns what a finished cluster still lacks before a later wave may begin, apart from a proof. */
function waitOfFinished(member: Member): Wait | undefined {
  const { context, mark, wave, now } = member
  const until = mark ? bakedAt(mark, wave) : 0
  const trouble = troubleOf(member)
  if (trouble !== undefined && (trouble.kind !== 'Check' || now >= until)) return trouble
  if (now >= until) return undefined
  return {
    kind: 'Bake',
    message: `${context} bakes for ${formatDuration(wave.bakeMs)}, until ${formatTimestamp(until)}`,
  }
}

function hasPassed(members: readonly Member[], member: Member, round: Round): boolean {
  if (!member.isFinished || member.silence) return false
  return !hasDueAfter(members, member.index) || (!lacksProof(member, round) && waitOfFinished(member) === undefined)
}

function startOf({ round }: RoundObserved, members: readonly Member[], member: Member): Start {
  const needsProof = hasDueAfter(members, member.index) && lacksProof(member, round)
  const isUnderWay = hasReached(member.mark, round) && !member.isFinished && member.mark?.selection === round.selection
  return { context: member.context, needsProof, choosesNodes: !isUnderWay }
}

/** The first run may only finish what an earlier process has begun, so a second one may be needed for the proof. */
const MAX_RUNS = 2

function approvalFor({ decisions, round, skipsGate, approveLine }: RoundObserved, member: Member): Wait | undefined {
  if (!member.wave.needsApproval || skipsGate || approvalOf(decisions, round, member)) return undefined
  const { context } = member
  return {
    kind: 'Approval',
    message: `${context} needs an approval: run \`${approveLine} --context ${asTyped(context)}\``,
  }
}

/** Returns what keeps a cluster of the present wave from passing, if that is not the lack of a run. */
function obstacleOf(observed: RoundObserved, members: readonly Member[], member: Member): Wait | undefined {
  const { context, silence, freeze, isWorking, isFinished, problem, mark } = member
  if (isWorking) return { kind: 'Work', message: `${context} is being changed` }
  if (silence) return silenceOf(member)
  if (isFinished && !lacksProof(member, observed.round)) return waitOfFinished(member)
  // What has become of the nodes that an earlier process has changed may reject the command.
  if (hasReached(mark, observed.round) && problem === undefined) return troubleOf(member)
  if (freeze !== undefined) return { kind: 'Freeze', message: `${context} is ${freeze}` }
  return holdOn(observed, members, member) ?? approvalFor(observed, member)
}

const PRECEDENCE: readonly Wait['kind'][] = [
  'Work',
  'Trouble',
  'Silence',
  'Freeze',
  'Bake',
  'Check',
  'Failure',
  'Approval',
]

/** A cluster that has failed goes first and alone, because the others would get a command that is still in doubt. */
function inOrderOfStart({ only, round }: RoundObserved, ready: readonly Member[]): Member[] {
  const mayRun = ready.filter(({ context }) => context === (only ?? context))
  const retried = mayRun.find(({ isRetried }) => isRetried)
  const rankOf = ({ mark }: Member): number => (hasReached(mark, round) ? 0 : 1)
  return retried ? [retried] : mayRun.toSorted((a, b) => rankOf(a) - rankOf(b))
}

function planWave(observed: RoundObserved, members: readonly Member[], open: readonly Member[]): RoundPlan {
  const pass = open.filter((one) => !one.isFinished && !one.isDue && !one.isWorking && !one.silence)
  if (pass.length > 0) return { pass: pass.map(({ context }) => context) }
  const obstacles = new Map(open.map((one) => [one, obstacleOf(observed, members, one)]))
  const ready = open.filter((one) => obstacles.get(one) === undefined)
  const spent = ready.find((one) => one.isFinished && (one.hasSoughtProof || one.runs >= (one.isDue ? MAX_RUNS : 1)))
  if (spent) return { stop: unprovenError(spent.context, spent.index + 1, spent.mark) }
  const places = (open[0]?.wave.maxClusters ?? 0) - open.filter(({ isWorking }) => isWorking).length
  const next = inOrderOfStart(observed, ready).slice(0, Math.max(0, places))
  if (next.length > 0) return { start: next.map((one) => startOf(observed, members, one)) }
  const waits = [...obstacles.values()].flatMap((wait) => wait ?? [])
  const [wait] = waits.toSorted((a, b) => PRECEDENCE.indexOf(a.kind) - PRECEDENCE.indexOf(b.kind))
  const lost = wait?.kind === 'Work' ? undefined : open.find(({ silence }) => silence?.hasLasted)
  if (lost) return { stop: silentError(lost.context, lost.silence?.message) }
  return wait && (ready.length === 0 || observed.only === undefined)
    ? { wait }
    : { stop: closedGateError(ready.map(({ context }) => context)) }
}

/** A cluster that the user has named gets a run even if it is finished, so that they can decide about a node that it has set aside. */
function planOnly(
  observed: RoundObserved,
  members: readonly Member[],
  member: Member,
  open: readonly Member[],
): RoundPlan {
  const owesProof = hasDueAfter(members, member.index) && lacksProof(member, observed.round)
  if (member.runs > 0 && member.isFinished && !owesProof) return { isDone: true }
  if (!observed.skipsGate && (open[0]?.index ?? member.index) < member.index) return planWave(observed, members, open)
  const own = { ...member, isDue: true, isFinished: member.isFinished && member.runs > 0 }
  const all = observed.skipsGate ? [own] : members.map((one) => (one === member ? own : one))
  const { start, ...plan } = planWave(observed, all, [own])
  return start ? { start: [startOf(observed, members, member)] } : plan
}

export function planRound(observed: RoundObserved): RoundPlan {
  const members = membersOf(observed)
  const only = members.find(({ context }) => context === observed.only)
  const stop = rejectionStop(observed, members) ?? stopOf(observed, observed.skipsGate && only ? [only] : members)
  if (stop) return { stop }
  // The named cluster may change nodes although the plan has found none due, so the gate has to count it as due.
  const counted = members.map((one) =>
    one === only && one.runs === 0 ? { ...one, isDue: true, isFinished: false } : one,
  )
  const unpassed = counted.filter((one) => !hasPassed(counted, one, observed.round))
  const open = unpassed.filter(({ index }) => index === unpassed[0]?.index)
  if (only !== undefined) return planOnly(observed, members, only, open)
  return open.length === 0 ? { isDone: true } : planWave(observed, members, open)
}

/** Returns what the round waits for, if that is nothing but a cluster that does not answer, a freeze or an approval. */
export function waitForOthers(observed: RoundObserved): string | undefined {
  const clusters = observed.clusters.map((one) => ({
    ...one,
    silence: one.silence && { ...one.silence, hasLasted: false },
  }))
  const { wait } = planRound({ ...observed, clusters, only: undefined, skipsGate: false })
  return wait && ['Silence', 'Freeze', 'Approval'].includes(wait.kind) ? wait.message : undefined
}
