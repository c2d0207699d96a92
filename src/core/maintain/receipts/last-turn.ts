/** Reads and plans the annotation in which a node remembers its last turn in `kobe node maintain`. */

import type { Node } from '../../../api/builtin/node.ts'
import { NODE_OUTCOMES, type NodeAccount, type NodeOutcome } from '../../../api/node-outcomes.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { memoize } from '../../../base/memoize.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { parseJson } from '../../../base/parse-json.ts'
import { momentOf } from '../../nodes/state/run-facts.ts'
import { sameStatus } from '../../status-equality.ts'
import { type CommandRecord, changeOf, isFinished, type RunRecord, wayOfRun } from '../record/record.ts'
import { isAhead } from '../record/stored-times.ts'
import { isNamesake, isSuspectOfRun, nodesByName } from '../turns/node-changes.ts'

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

type TurnResult = Pick<LastTurn, 'outcome' | 'cause' | 'command'>

function resultOf(command: CommandRecord | undefined, { outcome, why }: Omit<NodeAccount, 'node'>): TurnResult {
  if (command !== undefined && outcome !== 'Suspect') return { outcome: 'Succeeded', command }
  return omitUndefined<TurnResult>({ outcome: outcome === 'Suspect' ? outcome : 'Failed', cause: why, command })
}

export interface Turns {
  /** When the nodes that this process has taken began their turn, in epoch milliseconds. */
  readonly starts: ReadonlyMap<string, number>
  /** The annotations that this process has written. They may be newer than the nodes. */
  readonly written: ReadonlyMap<string, LastTurn>
  readonly ended: readonly NodeAccount[]
  readonly now: number
}

function nextTurn(
  record: RunRecord,
  before: LastTurn | undefined,
  ending: TurnResult,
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
  ending: TurnResult,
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

/** Returns the annotations to write, for the nodes whose turn has `ended` otherwise than they remember. */
export function planLastTurns(record: RunRecord, nodes: readonly Node[], turns: Turns): [Node, LastTurn][] {
  const byName = nodesByName(wayOfRun(record.options) === 'Maintain' ? nodes : [])
  return turns.ended.flatMap(({ node: name, ...finding }): [Node, LastTurn][] => {
    const node = byName.get(name)
    const result = resultOf([record.commands.get(name)].find(isFinished), finding)
    // A resume that skips a suspect node, or still tests it, must not turn that verdict back into a success.
    if (!node || isNamesake(record, node) || (result.outcome === 'Succeeded' && isSuspectOfRun(node))) return []
    const turn = planTurn(record, node, result, turns)
    return turn ? [[node, turn]] : []
  })
}
