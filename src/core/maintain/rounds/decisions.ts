/**
 * Defines the rejections and approvals of a change. Every cluster of the file stores them, and they outlast its rounds. A
 * cluster may miss a write, so the lists of all clusters are merged, and a lifted rejection stays as an entry that says so.
 */

import { isSameCommand } from '../command/command-digest.ts'
import type { Gate } from './gate.ts'
import { type ClusterName, isSameCluster, type Round } from './round.ts'

export interface Signature {
  readonly user: string
  readonly reason?: string | undefined
  readonly time: string
}

/** Why a command is rejected, with the nodes and the digests of the workloads that show it. */
export interface Finding {
  readonly cause: string
  readonly nodes: readonly { readonly name: string; readonly uid: string }[]
  readonly workloads: readonly number[]
}

export interface Rejection extends Finding {
  readonly id: string
  /** It is absent if the stored rejection could not be read, and then every command is rejected. */
  readonly digest?: string
  readonly round?: number
  readonly time: string
  /** The cluster that has shown the harm. An abort has none. */
  readonly context?: string
  /** The edition with which `--retry-changed` has answered it. */
  readonly retriedIn?: number
  /** The approval that lets the command run again. */
  readonly lifted?: Signature
  /** The approval that has set its nodes and workloads aside. That of a later command does so too, without lifting the rejection. */
  readonly released?: Signature
}

/** An approval of one wave. */
export interface Approval extends Signature, Pick<Round, 'digest' | 'roundStart'> {
  readonly id: string
  readonly round: number
  readonly clusters: readonly ClusterName[]
  /** The rejections that were known at that time. Any other one of the same command cancels the approval. */
  readonly after: readonly string[]
  /** Set if it opens no wave, but accepts a file that is less strict in these ways. */
  readonly accepts?: string
}

export interface Decisions {
  readonly rejections: readonly Rejection[]
  readonly approvals: readonly Approval[]
  /** The command that was started last, once one has been rejected. `kobe node approve` needs no script to know it. */
  readonly present?: { readonly digest: string; readonly time: string } | undefined
  readonly gate?: Gate | undefined
}

export const NO_DECISIONS: Decisions = { rejections: [], approvals: [] }

const MAX_KEPT = 10

type Entry = { readonly id: string; readonly time: string }

const byTime = (a: Entry, b: Entry): number => a.time.localeCompare(b.time) || a.id.localeCompare(b.id)

/** The fields of an entry are only ever added, so its copies are merged field by field. */
const merged = <T extends Entry>(entries: readonly T[]): T[] =>
  [...Map.groupBy(entries, ({ id }) => id).values()].map((copies): T => Object.assign({}, ...copies)).sort(byTime)

/** A lifted rejection takes no place from one that still holds. */
export function mergeDecisions(all: readonly Decisions[]): Decisions {
  const rejections = merged(all.flatMap((one) => one.rejections))
  const kinds = Map.groupBy(rejections, ({ lifted, retriedIn }) => lifted !== undefined || retriedIn !== undefined)
  const kept = new Set([...kinds.values()].flatMap((same) => same.slice(-MAX_KEPT)))
  const present = all
    .flatMap((one) => one.present ?? [])
    .sort((a, b) => a.time.localeCompare(b.time))
    .at(-1)
  const [gate] = all.flatMap((one) => one.gate ?? []).sort((a, b) => b.revision - a.revision)
  return {
    rejections: rejections.filter((one) => kept.has(one)),
    approvals: merged(all.flatMap((one) => one.approvals)).slice(-MAX_KEPT),
    ...(present && { present }),
    ...(gate && { gate }),
  }
}

type Command = Pick<Round, 'digest' | 'baseDigest' | 'edition'>

const isAbout = ({ digest }: Rejection, round: Command): boolean =>
  digest === undefined || isSameCommand(digest, round.baseDigest) || isSameCommand(digest, round.digest)

/** A retry counts only for its own edition, because a process may die before any cluster has stored that edition. */
const holds = ({ lifted, retriedIn = Number.POSITIVE_INFINITY }: Rejection, { edition }: Command): boolean =>
  lifted === undefined && edition < retriedIn

export const rejectionsOf = ({ rejections }: Decisions, round: Command): Rejection[] =>
  rejections.filter((one) => isAbout(one, round) && holds(one, round))

export const rejectionOf = (decisions: Decisions, round: Command): Rejection | undefined =>
  rejectionsOf(decisions, round).at(-1)

export const newRejection = (round: Round, finding: Finding, time: string, context?: string): Rejection => ({
  id: `${round.digest} ${time} ${context ?? ''}`.trim(),
  digest: round.baseDigest,
  round: round.number,
  time,
  ...(context !== undefined && { context }),
  ...finding,
})

/**
 * Returns what a line adds when it starts. `--retry-changed` answers only the newest rejection, so that it cannot bring
 * back a command that was rejected before that one. Two clusters may have rejected the newest command at once.
 */
export function decisionsOfStart(decisions: Decisions, round: Round, isRetry: boolean, time: string): Decisions {
  const newest = decisions.rejections.at(-1)
  const answers = isRetry && newest?.digest !== undefined && isAbout(newest, round)
  const answered = answers ? rejectionsOf(decisions, round).filter(({ digest }) => digest !== undefined) : []
  const isNews = decisions.rejections.length > 0 && decisions.present?.digest !== round.baseDigest
  return {
    rejections: answered.map((one) => ({ ...one, retriedIn: round.edition })),
    approvals: [],
    ...(isNews && { present: { digest: round.baseDigest, time } }),
  }
}

export const approvalOf = (
  { approvals, rejections }: Decisions,
  round: Round,
  cluster: ClusterName,
): Approval | undefined =>
  approvals.findLast(
    ({ digest, roundStart, clusters, after }) =>
      isSameCommand(digest, round.digest) &&
      roundStart === round.roundStart &&
      clusters.some((one) => isSameCluster(one, cluster)) &&
      rejections.every((one) => !isAbout(one, round) || after.includes(one.id)),
  )

export const describeRejection = ({ round, context, time, cause }: Rejection): string =>
  `${[round && `in round ${round}`, context && `in ${context}`, `at ${time}`].filter(Boolean).join(', ')}: ${cause}`

/** A line of the history. Unlike the decisions themselves, the history keeps more than the last few. */
export interface DecisionEntry {
  readonly id: string
  readonly change: string
  readonly decision: 'Rejected' | 'Retried' | 'Lifted' | 'SetAside' | 'Approved'
  readonly time: string
  readonly round?: number | undefined
  readonly digest?: string | undefined
  readonly user?: string
  readonly reason?: string | undefined
  /** The cause of a rejection, or the clusters of an approval. */
  readonly details: string
}

export function entriesOf(change: string, { rejections, approvals }: Decisions, now: string): DecisionEntry[] {
  const ofRejections = rejections.flatMap(
    ({ id, round, digest, time, context, cause, lifted, released, retriedIn }) => {
      const about = { change, round, digest, details: context === undefined ? cause : `${context}: ${cause}` }
      const entry = (
        decision: DecisionEntry['decision'],
        when: Signature | { time: string } | undefined,
      ): DecisionEntry[] => (when ? [{ id: `${id} ${decision}`, decision, ...about, ...when }] : [])
      return [
        ...entry('Rejected', { time }),
        ...entry('Retried', retriedIn === undefined ? undefined : { time: now }),
        ...(lifted ? entry('Lifted', lifted) : entry('SetAside', released)),
      ]
    },
  )
  const ofApprovals = approvals.map(({ id, round, digest, time, user, reason, clusters, accepts }): DecisionEntry => {
    const details = accepts ?? clusters.map(({ context }) => context).join(', ')
    return { id, change, decision: 'Approved', time, round, digest, user, reason, details }
  })
  return [...ofRejections, ...ofApprovals]
}
