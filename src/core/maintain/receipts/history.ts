/** Defines the history of a cluster's runs, which outlasts their records, their pods and their nodes. It has no argument of a command. */

import type { Node } from '../../../api/builtin/node.ts'
import { hasGoneWrong, type NodeAccount } from '../../../api/node-outcomes.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { compareNaturally } from '../../../base/compare-naturally.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { sameStatus } from '../../status-equality.ts'
import { type Account, doneNodes } from '../end/account.ts'
import type { Verdict } from '../end/ending.ts'
import { type CommandRecord, changeOf, isProven, type RunRecord, verbOf } from '../record/record.ts'
import type { DecisionEntry } from '../rounds/decisions.ts'
import { receiptsOf } from './receipts.ts'

export interface HistoryEntry {
  readonly run: string
  readonly command: 'maintain' | 'retire'
  /** It is absent for a retirement. */
  readonly change?: string
  /** The round that the run belongs to, and when that began with its command. */
  readonly round?: number
  readonly roundStart?: string
  readonly reason?: string
  readonly users: readonly string[]
  readonly startedAt: string
  /** When the run's last part ended. A run that is resumed replaces its entry. */
  readonly endedAt: string
  /** `Killed` means that its process ended without a result. */
  readonly verdict: Verdict | 'Killed'
  /** `Proven` if a moved pod has passed its soak since each part of the run changed its first node. It is absent if no command has succeeded. */
  readonly proof?: 'Proven' | 'NotProven'
  /** The names of the user's checks that a successful operation had to pass. */
  readonly checks?: readonly string[]
  readonly overrides: readonly string[]
  readonly nodes: readonly Pick<NodeAccount, 'node' | 'outcome' | 'why' | 'time'>[]
  /** The latest earlier parts that went wrong, with the nodes on which they did. A later success does not erase those. */
  readonly earlier?: readonly Pick<HistoryEntry, 'endedAt' | 'verdict' | 'nodes'>[]
}

export interface History {
  /** Every run that has ended since this time has an entry, unless it lacked the right to write one. */
  readonly completeSince: string
  /** The entries, in the order of their ends. */
  readonly runs: readonly HistoryEntry[]
  /** The rejections and approvals of files with waves, the oldest first. */
  readonly decisions?: readonly DecisionEntry[]
}

const MAX_CAUSE = 200
const MAX_EARLIER_PARTS = 20

export function historyEntryOf(
  record: RunRecord,
  account: Account,
  verdict: HistoryEntry['verdict'],
  now: number,
): HistoryEntry {
  const { id, startedAt, options, parts = [], commands, operation } = record
  const done = doneNodes(account).flatMap(({ node, outcome }) => (outcome !== 'Assumed' && commands.get(node)) || [])
  // A round gives every part the same command, so there one proof covers all that have had it, as in the round's table.
  const proven = new Set(done.filter((command) => isProven(record, command)).map(({ digest }) => digest))
  const isCovered = (command: CommandRecord): boolean =>
    options.round === undefined ? isProven(record, command) : proven.has(command.digest)
  const proof = done.every(isCovered) ? 'Proven' : 'NotProven'
  return omitUndefined<HistoryEntry>({
    run: id,
    command: verbOf(record),
    change: options.retirement ? undefined : changeOf(options),
    round: options.round,
    roundStart: options.roundStart,
    reason: options.reason,
    users: [...new Set(parts.map(({ user }) => user))],
    startedAt,
    endedAt: formatTimestamp(now),
    verdict,
    proof: done.length === 0 ? undefined : proof,
    checks: operation?.result?.judgedBy,
    overrides: [...new Set(parts.flatMap(({ overrides }) => overrides?.join(' ') ?? []))],
    nodes: account.nodes
      .toSorted((a, b) => compareNaturally(a.node, b.node))
      .map(({ node, outcome, why, time }) => omitUndefined({ node, outcome, why: why?.slice(0, MAX_CAUSE), time })),
  })
}

/** A write whose answer was lost is repeated, and so is the entry of a killed or aborted part, if its writer has died too. */
const isSamePart = (former: HistoryEntry, { endedAt, verdict, nodes }: HistoryEntry): boolean =>
  former.verdict === verdict &&
  (former.endedAt === endedAt || ((verdict === 'Killed' || verdict === 'Aborted') && sameStatus(former.nodes, nodes)))

function earlierParts(former: HistoryEntry, entry: HistoryEntry): NonNullable<HistoryEntry['earlier']> {
  const { earlier = [], endedAt, verdict, nodes } = former
  if (verdict === 'Unfinished' || isSamePart(former, entry)) return earlier
  const wrong = nodes.filter((one) => hasGoneWrong(one) || one.outcome === 'Outdated')
  return [...earlier, { endedAt, verdict, nodes: wrong }].slice(-MAX_EARLIER_PARTS)
}

/** A record keeps only its latest parts, so the users and overrides of the former entry are kept. */
export function withEntry(history: History | undefined, entry: HistoryEntry): History {
  const { completeSince = entry.startedAt, runs = [] } = history ?? {}
  const former = runs.find(({ run }) => run === entry.run)
  const all = (field: 'users' | 'overrides'): string[] => [...new Set([...(former?.[field] ?? []), ...entry[field]])]
  const earlier = former ? earlierParts(former, entry) : []
  const merged = { ...entry, users: all('users'), overrides: all('overrides'), ...(earlier.length > 0 && { earlier }) }
  return { ...history, completeSince, runs: [...runs.filter((one) => one !== former), merged] }
}

const MAX_DECISIONS = 1_000

/** Returns the history with those of the entries that it lacks, or undefined if it has them all. */
export function withDecisions(
  history: History | undefined,
  entries: readonly DecisionEntry[],
  now: number,
): History | undefined {
  const { completeSince = formatTimestamp(now), runs = [], decisions = [] } = history ?? {}
  const added = entries.filter(({ id, change }) => !decisions.some((one) => one.id === id && one.change === change))
  const all = [...decisions, ...added].sort((a, b) => a.time.localeCompare(b.time))
  return added.length === 0 ? undefined : { completeSince, runs, decisions: all.slice(-MAX_DECISIONS) }
}

/** Returns the history without the oldest twentieth of its entries. */
export function withoutOldest({ completeSince, runs, ...rest }: History): History {
  const count = Math.ceil(runs.length / 20)
  return { ...rest, completeSince: runs[count - 1]?.endedAt ?? completeSince, runs: runs.slice(count) }
}

/**
 * Returns the runs that the nodes remember and the history lacks, with the time of their last turn. Such a run had no
 * right to write the history, or that was deleted since. A night that only skips nodes has no entry.
 * `unfinished` are the runs that have not ended yet.
 */
export function missingRuns(
  { completeSince, runs }: History,
  nodes: readonly Node[],
  unfinished: readonly string[],
): { run: string; time: string }[] {
  const known = new Set([...runs.map(({ run }) => run), ...unfinished])
  const receipts = nodes
    .flatMap(receiptsOf)
    .filter(({ run, time, outcome }) => !known.has(run) && time > completeSince && outcome !== 'Skipped')
  const latest = new Map(receipts.toSorted((a, b) => a.time.localeCompare(b.time)).map(({ run, time }) => [run, time]))
  return [...latest].map(([run, time]) => ({ run, time }))
}
