/** Reads and plans the annotation in which a node remembers its last turn in `kobe node maintain`. */

import type { Node } from '../../api/builtin/node.ts'
import { NODE_OUTCOMES, type NodeOutcome } from '../../api/node-outcomes.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import { memoize } from '../../base/memoize.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { parseJson } from '../../base/parse-json.ts'
import { momentOf } from '../nodes/state/run-facts.ts'
import { blamedNodes } from '../nodes/state/suspect.ts'
import { sameStatus } from '../status-equality.ts'
import { describeOutcome } from './command-stage.ts'
import { failedTurns, failuresOf } from './failures.ts'
import { isNamesake, isSuspectOfRun } from './node-changes.ts'
import { type CommandRecord, changeOf, isFinished, type RunRecord, wayOfRun } from './record.ts'
import { isAhead } from './stored-times.ts'

export interface LastTurn {
  /** When the turn ended. */
  readonly time: string
  /** How long the turn took, from the cordon on. */
  readonly seconds: number
  readonly run: string
  /** It is absent if a release without changes has written the annotation. */
  readonly change?: string
  readonly user: string
  readonly reason?: string
  readonly outcome: 'Succeeded' | 'Failed' | 'Suspect'
  /** Why the turn has failed, or why the node is suspect. */
  readonly cause?: string
  /** When a turn succeeded last. A suspect node has none, and nor has one whose success this run has withdrawn, so that it counts as overdue. */
  readonly succeededAt?: string
  /** The run's entry for a finished node. It is kept here so that the run's record does not grow. */
  readonly command?: CommandRecord
}

/** A turn as a receipt has it, with any of the account's outcomes. */
export type AnyTurn = Omit<LastTurn, 'outcome'> & { readonly outcome: NodeOutcome }

/** A kubelet may write the annotations of its own Node, so nothing about their shape is taken for granted. */
export function isTurn({
  time,
  seconds,
  run,
  user,
  reason = '',
  cause = '',
  succeededAt = '',
  outcome,
}: AnyTurn): boolean {
  const texts = [time, run, user, reason, cause, succeededAt]
  return texts.every((one) => typeof one === 'string') && Number.isFinite(seconds) && NODE_OUTCOMES.includes(outcome)
}

const parsed = memoize(({ metadata }: Node): { readonly turn?: LastTurn } => {
  const turn = parseJson(metadata.annotations?.[Annotation.lastMaintenance] ?? '{}') as LastTurn | null | undefined
  return turn && isTurn(turn) ? { turn } : {}
})

export const lastTurnOf = (node: Node): LastTurn | undefined => parsed(node).turn

/** Returns when a turn succeeded last. A time that is ahead is no success, or the node would not be due until that time. */
export const lastSuccessOf = (turn: AnyTurn | undefined, now: number): string | undefined =>
  isAhead(turn?.succeededAt, now) ? undefined : turn?.succeededAt

/** A resume may end a turn long after its command, which must not make the node look fresher than it is. */
function patchedAt({ time, seconds, command }: AnyTurn): string {
  const commandEnd = momentOf(command?.endedAt, Number.POSITIVE_INFINITY)
  return commandEnd < momentOf(time, 0) - (seconds + 1) * 1000 ? formatTimestamp(commandEnd) : time
}

/** Returns the last success once `turn` has followed `before`. A failure erases it only if it is that of the same run. */
export function successAfter(before: AnyTurn | undefined, turn: AnyTurn): string | undefined {
  const { outcome, time, run } = turn
  const isSuccess = (word: NodeOutcome): boolean => word === 'Succeeded' || word === 'Assumed'
  if (isSuccess(outcome)) return patchedAt(turn)
  const isWithdrawn = before?.run === run && isSuccess(before.outcome)
  return isWithdrawn || outcome === 'Suspect' || outcome === 'Outdated'
    ? undefined
    : lastSuccessOf(before, momentOf(time, 0))
}

/** Returns the median time of a node in the latest run that has finished any, which a few pauses do not change. */
export function usualTurn(nodes: readonly Node[]): { readonly run: string; readonly ms: number } | undefined {
  const turns = nodes.flatMap((node) => lastTurnOf(node) ?? []).filter(({ outcome }) => outcome === 'Succeeded')
  const run = turns.toSorted((a, b) => a.time.localeCompare(b.time)).at(-1)?.run
  const times = turns.flatMap((turn) => (turn.run === run ? turn.seconds : [])).sort((a, b) => a - b)
  return run === undefined ? undefined : { run, ms: (times[Math.floor(times.length / 2)] ?? 0) * 1000 }
}

type Ending = Pick<LastTurn, 'outcome' | 'cause' | 'command'>

/** Returns the nodes whose turn has failed. Once this process ends, so does the turn of every unfinished command. */
function failedNodes(record: RunRecord, isOver: boolean): { node: string; why: string }[] {
  const judged = (record.cluster?.operation?.failures ?? []).map(({ name, message }) => ({ node: name, why: message }))
  const commanded = [...record.commands].map(([node, command]) => ({ node, why: describeOutcome(command) }))
  const setAside = failuresOf(record).flatMap(([node, { why, hasBegun }]) => (hasBegun ? { node, why } : []))
  const all = isOver ? [...commanded, ...setAside, ...judged, ...failedTurns(record)] : judged
  return all.filter(({ node }) => !isFinished(record.commands.get(node)))
}

/** Returns how the turns of the run have ended, by node name. */
function endingsOf(record: RunRecord, isOver: boolean): Map<string, Ending> {
  const { commands, cluster: { operation: lock } = {}, operation } = record
  const endings = new Map<string, Ending>()
  for (const [name, command] of commands) if (isFinished(command)) endings.set(name, { outcome: 'Succeeded', command })
  for (const { node, why } of failedNodes(record, isOver)) endings.set(node, { outcome: 'Failed', cause: why })
  const suspects = [...(lock ? blamedNodes(lock) : []), ...(operation?.result?.suspects ?? [])]
  for (const name of suspects.filter((one) => commands.has(one))) {
    const cause = lock?.suspicion?.cause ?? failedTurns(record).find(({ node }) => node === name)?.why
    endings.set(name, omitUndefined<Ending>({ ...endings.get(name), outcome: 'Suspect', cause }))
  }
  return endings
}

export interface Turns {
  /** When the nodes that this process has taken began their turn, in epoch milliseconds. */
  readonly starts: ReadonlyMap<string, number>
  /** The annotations that this process has written. They may be newer than the nodes. */
  readonly written: ReadonlyMap<string, LastTurn>
  readonly isOver: boolean
  readonly now: number
}

function nextTurn(
  record: RunRecord,
  before: LastTurn | undefined,
  ending: Ending,
  span: { from: number; to: number },
): LastTurn {
  const time = formatTimestamp(span.to)
  const part = record.parts?.findLast(({ startedAt }) => momentOf(startedAt, 0) <= span.to)
  const turn = omitUndefined<LastTurn>({
    time,
    seconds: Math.max(0, Math.round((span.to - span.from) / 1000)),
    run: record.id,
    change: changeOf(record.options),
    user: part?.user ?? 'an unknown user',
    reason: record.options.reason,
    ...ending,
  })
  return omitUndefined<LastTurn>({ ...turn, succeededAt: successAfter(before, turn) })
}

/** Returns the span of a turn that this process has not seen: as the node remembers it, or else that of its command. */
function earlierSpan(
  record: RunRecord,
  before: LastTurn | undefined,
  command: CommandRecord,
): { from: number; to: number } {
  const to = momentOf(before?.run === record.id ? before.time : (command.endedAt ?? command.startedAt), 0)
  return { from: before?.run === record.id ? to - before.seconds * 1000 : momentOf(command.startedAt, to), to }
}

const hasEndedSince = (turn: LastTurn | undefined, { startedAt }: CommandRecord, now: number): boolean =>
  turn !== undefined && turn.time >= startedAt && !isAhead(turn.time, now)

function planTurn(
  record: RunRecord,
  node: Node,
  ending: Ending,
  { starts, written, now }: Turns,
): LastTurn | undefined {
  const { name } = node.metadata
  const before = written.get(name) ?? lastTurnOf(node)
  const from = starts.get(name)
  const isOfThisTurn = before?.run === record.id && (from === undefined || written.has(name))
  if (isOfThisTurn && before.outcome === ending.outcome && sameStatus(before.command, ending.command)) return undefined
  if (from !== undefined && !isOfThisTurn) return nextTurn(record, before, ending, { from, to: now })
  // A failure from before this process is on the node already, unless the process that saw it was killed.
  const command = record.commands.get(name)
  if (command === undefined || (!isOfThisTurn && hasEndedSince(before, command, now))) return undefined
  return nextTurn(record, before, ending, earlierSpan(record, before, command))
}

/** Returns the annotations to write, for the nodes whose turn has ended otherwise than they remember. */
export function planLastTurns(record: RunRecord, nodes: readonly Node[], turns: Turns): [Node, LastTurn][] {
  if (wayOfRun(record.options) !== 'Maintain') return []
  const endings = endingsOf(record, turns.isOver)
  return nodes.flatMap((node): [Node, LastTurn][] => {
    const ending = isNamesake(record, node) ? undefined : endings.get(node.metadata.name)
    // A resume that skips a suspect node, or still tests it, must not turn that verdict back into a success.
    const isInDoubt = ending?.outcome === 'Succeeded' && isSuspectOfRun(node)
    const turn = ending && !isInDoubt && planTurn(record, node, ending, turns)
    return turn ? [[node, turn]] : []
  })
}
