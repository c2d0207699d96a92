/**
 * Defines what a cluster stores about the latest round of a change. A round has no store of its own, so any machine
 * can continue it from these marks.
 */

import { hasGoneWrong, type NodeAccount } from '../../../api/node-outcomes.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { reasonOf } from '../../nodes/state/operation.ts'
import { momentOf } from '../../nodes/state/run-facts.ts'
import { isSameCommand } from '../command/command-digest.ts'
import { type Account, leftNodes } from '../end/account.ts'
import { hasBegun, isFinished, isOfPresentPart, isProven, type RunRecord } from '../record/record.ts'
import { setAsideNodes } from '../turns/failures.ts'
import { MAX_STEADY } from './failing-workloads.ts'
import type { Round, Wave } from './round.ts'

/** What is wrong with a cluster. It is stored as soon as it is seen, because the process may end before the trouble does. */
export interface StoredTrouble {
  readonly kind: 'Nodes' | 'Pods' | 'Check'
  readonly since: string
  readonly message: string
  /** Set if it counts as lasting although little time has passed, as after several failed checks. */
  readonly hasLasted?: true
  /** The changed nodes that are down, or on which the pods fail, and digests of those pods' workloads. */
  readonly nodes: readonly { readonly name: string; readonly uid: string; readonly downSince?: string }[]
  readonly workloads: readonly number[]
  /** How many changed nodes the cluster had when the trouble began. */
  readonly changed: number
}

/** Release 0.10.0 stored neither `baseDigest` nor `roundStart`. */
export interface RoundMark
  extends Omit<Round, 'isAppliedOnce' | 'baseDigest' | 'roundStart'>,
    Partial<Pick<Round, 'baseDigest' | 'roundStart'>> {
  /** When the round reached the cluster with this command. */
  readonly startedAt: string
  /** Set once only blocked, set-aside or excluded nodes remain. */
  readonly isFinished?: true
  readonly provenAt?: string
  /** When the bake time began. It is absent while no node is changed, and while the proof has to be repeated. */
  readonly bakesFrom?: string
  /** Set if the proof and the bake time are those of an earlier round. */
  readonly isCarriedOver?: true
  /** Set once a later wave has begun. The proof and the bake time then stay as they are. */
  readonly isPassed?: true
  /**
   * Set if a round has ended before any later wave was due. The nodes that it has changed still bear witness to the
   * command, so they count as changed, from the round with this number on, until a later wave begins.
   */
  readonly firstRound?: number
  /** The first nodes that are left. */
  readonly left?: readonly NodeAccount[]
  /** Digests of the controllers whose pods were all Ready before or after a run. Only those can be the change's victims. */
  readonly steady?: readonly number[]
  /** How many nodes the command has changed, including those that are gone since. */
  readonly changed?: number
  readonly trouble?: StoredTrouble
  /** How often the bake time has begun anew, how often the proof was void, and the last cause of either. */
  readonly restarts?: number
  readonly voids?: number
  readonly setback?: string
  /** Only a command that begins after this time can bring a new proof. */
  readonly provesFrom?: string
  /** The nodes that get the command again, because they may have been rolled back. */
  readonly repeats?: readonly string[]
  /** The last rejection whose approval the mark has taken into account. */
  readonly approvedRejection?: string
  /** When a process last watched the cluster, and which. A process that ends removes its name. */
  readonly watchedUntil?: string
  readonly watchedBy?: string
  /** The last `kobe node cancel --file`. It ends the processes that were waiting at that time. */
  readonly cancel?: { readonly id: string; readonly requestedBy: string }
  readonly ended?: 'Finished' | 'Aborted' | 'Expired'
}

export interface LatestRound extends Pick<Round, 'number' | 'edition'> {
  readonly ended: RoundMark['ended']
}

const byAge = (a: RoundMark, b: RoundMark): number => a.number - b.number || a.edition - b.edition

/** Returns the latest round that any cluster knows. One that has ended anywhere has ended, because that is written cluster by cluster. */
export function latestRound(marks: readonly RoundMark[]): LatestRound | undefined {
  const latest = marks.toSorted(byAge).at(-1)
  if (latest === undefined) return undefined
  const { ended } = marks.find((mark) => mark.ended && byAge(mark, latest) === 0) ?? {}
  return { number: latest.number, edition: latest.edition, ended }
}

/** Returns the round that a command line works on. `highest` is the highest number in any receipt, which outlasts a deleted or restored mark. */
export function roundToWorkOn(
  marks: readonly RoundMark[],
  highest: number,
  isEdited: boolean,
): Pick<Round, 'number' | 'edition'> {
  const { number = 0, edition = 0, ended } = latestRound(marks) ?? {}
  if (number === 0 || highest > number) return { number: highest + 1, edition }
  return isEdited ? { number, edition: edition + 1 } : { number: ended ? number + 1 : number, edition }
}

const byStart = (a: RoundMark, b: RoundMark): number => byAge(a, b) || a.startedAt.localeCompare(b.startedAt)

/** Returns the latest round as its clusters have stored it. A command that only looks at a round, or gives it up, needs no script. */
export function storedRound(marks: readonly RoundMark[], isAppliedOnce: boolean): Round | undefined {
  const last = marks.toSorted(byStart).at(-1)
  if (last === undefined) return undefined
  const { number, edition, digest, baseDigest = digest, selection, startedAt } = last
  return withRoundStart({ number, edition, digest, baseDigest, selection, isAppliedOnce, roundStart: startedAt }, marks)
}

/**
 * Returns the round with the start that its clusters have stored. A further round of a change that is applied once keeps
 * the start of the one before, and so does one that `keepsProofs`.
 */
export function withRoundStart(round: Round, marks: readonly RoundMark[], keepsProofs = false): Round {
  const own = marks.filter((mark) => hasReached(mark, round))
  const same = marks.filter(({ digest }) => (round.isAppliedOnce || keepsProofs) && isSameCommand(digest, round.digest))
  const former = same.filter(({ number }) => number === Math.max(...same.map((one) => one.number)))
  const source = own.length > 0 ? own : former
  const stored = source.flatMap(({ roundStart }) => roundStart ?? [])
  const [roundStart = round.roundStart] = (
    stored.length > 0 ? stored : source.flatMap(({ startedAt }) => startedAt || [])
  ).sort()
  return { ...round, roundStart }
}

export const hasReached = (mark: RoundMark | undefined, { number, digest }: Round): boolean =>
  mark?.number === number && isSameCommand(mark.digest, digest)

export const isFinishedIn = (mark: RoundMark | undefined, round: Round): boolean =>
  hasReached(mark, round) && mark?.isFinished === true && mark.selection === round.selection

/** Whether the proof and the bake time in the mark count for the round. */
export const countsFor = (mark: RoundMark, round: Round): boolean =>
  hasReached(mark, round) ||
  (isSameCommand(mark.digest, round.digest) &&
    mark.isFinished === true &&
    (mark.roundStart === undefined ? round.isAppliedOnce : mark.roundStart === round.roundStart))

/** Whether the round has begun to change the cluster, and has not merely found no due node there. */
const hasBegunIn = (mark: RoundMark | undefined, round: Round): boolean =>
  mark !== undefined && countsFor(mark, round) && (!mark.isFinished || (mark.bakesFrom ?? mark.changed) !== undefined)

/** Returns how far the waves after that of a cluster are. `markIn` returns the mark of any cluster of the file. */
export function laterWavesOf(
  context: string,
  waves: readonly Wave[],
  round: Round,
  markIn: (context: string) => RoundMark | undefined,
): 'None' | 'Waiting' | 'Begun' {
  const later = waves.slice(waves.findIndex(({ contexts }) => contexts.includes(context)) + 1)
  const hasBegun = later.some(({ contexts }) => contexts.some((one) => hasBegunIn(markIn(one), round)))
  return hasBegun ? 'Begun' : later.length > 0 ? 'Waiting' : 'None'
}

/** Whether a process that began the round sooner has given it another start. */
export const hasEarlierStart = (mark: RoundMark | undefined, round: Round): boolean =>
  hasReached(mark, round) && (mark?.roundStart ?? round.roundStart) < round.roundStart

/** Returns the mark with which the round reaches the cluster, or goes on there. `steady` are the controllers that are sound now. */
export function markOfRound(
  mark: RoundMark | undefined,
  round: Round,
  now: number,
  steady: readonly number[] = [],
): RoundMark {
  const { isAppliedOnce: _ofTheLine, ...own } = round
  const known = (kept: RoundMark | undefined) => ({
    steady: [...new Set([...(kept?.steady ?? []), ...steady])].slice(0, MAX_STEADY),
  })
  if (mark && hasReached(mark, round))
    return omitUndefined<RoundMark>({
      ...mark,
      ...own,
      ...known(mark),
      isFinished: isFinishedIn(mark, round) || undefined,
    })
  const witness = mark?.firstRound !== undefined && isSameCommand(mark.digest, round.digest) ? mark : undefined
  const fresh = omitUndefined<RoundMark>({
    ...own,
    startedAt: formatTimestamp(now),
    cancel: mark?.cancel,
    firstRound: witness?.firstRound,
    trouble: witness?.trouble,
  })
  // The workloads that an earlier command has broken have to recover before the next one passes.
  if (mark?.bakesFrom === undefined || !countsFor(mark, round))
    return { ...fresh, ...known(mark?.trouble ? mark : witness) }
  const { provenAt, bakesFrom, changed, trouble, isPassed } = mark
  return omitUndefined<RoundMark>({
    ...fresh,
    ...known(mark),
    provenAt,
    bakesFrom,
    changed,
    trouble,
    isPassed,
    isCarriedOver: true,
  })
}

/** An operation that fails for one of these reasons has only left blocked or set-aside nodes, so its cluster may still count as finished. */
const HARMLESS: readonly unknown[] = [
  NodeReason.SetAside,
  NodeReason.DrainFailed,
  NodeReason.PodMustStay,
  NodeReason.NoRoom,
]

/** Returns true if the run has nothing left but blocked, set-aside and excluded nodes, and nothing else has stopped it. */
function hasFinishedCluster(record: RunRecord, account: Account): boolean {
  const { operation } = record
  const setAside = new Set(setAsideNodes(record).map(({ node }) => node))
  const mayRemain = (one: NodeAccount): boolean =>
    hasGoneWrong(one)
      ? one.outcome !== 'Suspect' && setAside.has(one.node)
      : (one.outcome === 'Blocked' || one.outcome === 'Skipped') && one.reason !== NodeReason.CommandFailed
  const hasEndedWell =
    operation === undefined ||
    operation.phase === 'Succeeded' ||
    (operation.phase === 'Failed' && HARMLESS.includes(reasonOf({ status: operation })))
  return hasEndedWell && leftNodes(account).every(mayRemain)
}

const MAX_LEFT = 20

/** A node that is changed after its cluster was finished, or in a further round, does not make the later waves wait again. */
const keepsBakeTime = ({ bakesFrom, isFinished: wasFinished, isCarriedOver }: RoundMark): boolean =>
  bakesFrom !== undefined && (wasFinished === true || isCarriedOver === true)

export const withoutProof = (mark: RoundMark, now: number): RoundMark =>
  omitUndefined<RoundMark>({ ...mark, provenAt: undefined, bakesFrom: undefined, provesFrom: formatTimestamp(now) })

/**
 * A service check that fails after the command is trouble, as it is in the bake time. Otherwise a person who repairs the
 * service after each node would carry the command through the cluster.
 */
function afterFailedCheck(mark: RoundMark, record: RunRecord, now: number): RoundMark {
  const { operation, commands } = record
  const hasFailed = operation?.phase === 'Failed' && reasonOf({ status: operation }) === NodeReason.HealthCheckFailing
  if (!hasFailed || ![...commands.values()].some((one) => hasBegun(one) && isOfPresentPart(record, one))) return mark
  const setback = 'a service check failed after the command'
  return { ...withoutProof(mark, now), restarts: (mark.restarts ?? 0) + 1, setback }
}

/** Returns the mark after a part of the cluster's run. */
export function markAfterRun(before: RoundMark, record: RunRecord, account: Account, now: number): RoundMark {
  const mark = afterFailedCheck(before, record, now)
  // The record may be older than the round, and its earlier commands may have installed other packages.
  const own = [...record.commands.values()].filter(
    (command) =>
      isFinished(command) &&
      isSameCommand(command.digest, mark.digest) &&
      momentOf(command.startedAt, 0) >= momentOf(mark.provesFrom ?? mark.startedAt, 0),
  )
  const isSound = account.nodes.every(({ outcome }) => outcome !== 'Suspect')
  const isNewProof = mark.provenAt === undefined && own.some((command) => isProven(record, command))
  const bakesAnew = isNewProof || (own.length > 0 && !keepsBakeTime(mark))
  const time = formatTimestamp(now)
  return omitUndefined<RoundMark>({
    ...mark,
    ...(hasFinishedCluster(record, account) ? { isFinished: true, repeats: undefined } : { isFinished: undefined }),
    changed: Math.max(mark.changed ?? 0, own.length) || undefined,
    provenAt: isSound ? (isNewProof ? time : mark.provenAt) : undefined,
    bakesFrom: bakesAnew ? time : mark.bakesFrom,
    left: leftNodes(account).slice(0, MAX_LEFT),
    watchedUntil: time,
  })
}

/** Returns why a run has stopped or is about to, as soon as its record shows that. A node that is set aside does not stop it. */
export function failureOfRun({ cluster, operation }: RunRecord): string | undefined {
  const { batch, suspicion, outcome } = cluster?.operation ?? {}
  const node = batch?.nodes.find(({ failed }) => failed)
  if (node !== undefined) return `${node.name}: ${node.failed?.message}`
  if (suspicion !== undefined) return suspicion.cause
  if (outcome?.phase === 'Failed') return outcome.message
  return operation?.phase === 'Failed' ? (operation.result?.summary ?? 'its run has failed') : undefined
}
