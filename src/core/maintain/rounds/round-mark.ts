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
import { type Account, leftNodes } from '../account.ts'
import { isSameCommand } from '../command-digest.ts'
import { setAsideNodes } from '../failures.ts'
import { isFinished, isProven, type RunRecord } from '../record.ts'
import type { Round } from './round.ts'

export interface RoundMark extends Omit<Round, 'isAppliedOnce'> {
  /** When the round reached the cluster with this command. */
  readonly startedAt: string
  /** Set once only blocked, set-aside or excluded nodes remain. */
  readonly isFinished?: true
  readonly provenAt?: string
  /** When the bake time began. It is absent while no node is changed. */
  readonly bakesFrom?: string
  /** Set if the proof and the bake time are those of an earlier round. */
  readonly isCarriedOver?: true
  /** The first nodes that are left, and all that the user has skipped. */
  readonly left?: readonly NodeAccount[]
  readonly skipped?: readonly string[]
  /** Digests of the controllers whose pods were all Ready when the cluster was finished. Only those can be the change's victims. */
  readonly steady?: readonly number[]
  readonly watchedUntil?: string
  /** The last `kobe node cancel --file`. It ends the processes that were waiting at that time. */
  readonly cancel?: { readonly id: string; readonly requestedBy: string }
  readonly ended?: 'Finished' | 'Aborted'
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

/** Returns the round with the scripts that it has had last. A command that only looks at a round does not need the scripts themselves. */
export function withStoredDigest(round: Round, marks: readonly RoundMark[]): Round {
  const own = marks.filter((mark) => hasReached(mark, round))
  const { digest } = own.toSorted((a, b) => a.startedAt.localeCompare(b.startedAt)).at(-1) ?? round
  return { ...round, digest }
}

/** Returns the contexts of the unfinished round that the file no longer has. Another machine may have other names for the same clusters. */
export function droppedClusters(marks: readonly RoundMark[], { number, clusters = [] }: Round): string[] {
  const former = marks.flatMap((mark) => (mark.number === number ? (mark.clusters ?? []) : []))
  const isKept = ({ context, id }: (typeof former)[number]): boolean =>
    clusters.some((one) => one.context === context || (id !== undefined && one.id === id))
  return [...new Set(former.filter((one) => !isKept(one)).map(({ context }) => context))]
}

export const hasReached = (mark: RoundMark | undefined, { number, digest }: Round): boolean =>
  mark?.number === number && isSameCommand(mark.digest, digest)

export const isFinishedIn = (mark: RoundMark | undefined, round: Round): boolean =>
  hasReached(mark, round) && mark?.isFinished === true && mark.selection === round.selection

/** Returns the mark with which the round reaches the cluster, or goes on there. */
export function markOfRound(mark: RoundMark | undefined, round: Round, now: number): RoundMark {
  const { isAppliedOnce, ...own } = round
  if (mark && hasReached(mark, round))
    return omitUndefined<RoundMark>({ ...mark, ...own, isFinished: isFinishedIn(mark, round) || undefined })
  const fresh = omitUndefined<RoundMark>({ ...own, startedAt: formatTimestamp(now), cancel: mark?.cancel })
  if (!isAppliedOnce || !isSameCommand(mark?.digest, round.digest) || !mark?.isFinished || mark.bakesFrom === undefined)
    return fresh
  const { provenAt, bakesFrom, steady, skipped } = mark
  return omitUndefined<RoundMark>({ ...fresh, provenAt, bakesFrom, steady, skipped, isCarriedOver: true })
}

/** The failures of an operation that say nothing against the change, if the nodes that are left are all blocked or set aside. */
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

/** Returns the mark after a part of the cluster's run. */
export function markAfterRun(mark: RoundMark, record: RunRecord, account: Account, now: number): RoundMark {
  // The record may be older than the round, and its earlier commands may have installed other packages.
  const own = [...record.commands.values()].filter(
    (command) =>
      isFinished(command) &&
      isSameCommand(command.digest, mark.digest) &&
      momentOf(command.startedAt, 0) >= momentOf(mark.startedAt, 0),
  )
  const isSound = account.nodes.every(({ outcome }) => outcome !== 'Suspect')
  const isNewProof = mark.provenAt === undefined && own.some((command) => isProven(record, command))
  const bakesAnew = isNewProof || (own.length > 0 && !keepsBakeTime(mark))
  const time = formatTimestamp(now)
  return omitUndefined<RoundMark>({
    ...mark,
    isFinished: hasFinishedCluster(record, account) || undefined,
    provenAt: isSound ? (isNewProof ? time : mark.provenAt) : undefined,
    bakesFrom: bakesAnew ? time : mark.bakesFrom,
    left: leftNodes(account).slice(0, MAX_LEFT),
    skipped: [...new Set([...(mark.skipped ?? []), ...(record.options.skip ?? [])])],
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
