/**
 * Records the timeline of an operation: what it did and when, collected from the statuses that its planner computes.
 * Times are epoch milliseconds.
 */

import type { NodeOperationStatus, NodeStep, OperationNode } from '../../api/v1alpha1/node-operation.ts'
import type { OperationHold } from '../../api/v1alpha1/operation-result.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { HealthFacts } from '../nodes/model.ts'
import { truncate } from '../nodes/state/step-view.ts'

/**
 * One step of a node, which lasts until the next step begins. `offset` is its start, in milliseconds since the start of
 * the node's `Turn`.
 */
export type StepEntry = readonly [step: NodeStep, offset: number, waitedFor?: string]

/** One period in which a node was in progress. A node that is tried again has several turns. */
export interface Turn {
  readonly name: string
  readonly group: string
  readonly from: number
  readonly to?: number
  readonly steps: readonly StepEntry[]
  readonly isDone?: true
  /** Set if the turn ended while the timeline was not being recorded, so that its real end is unknown. */
  readonly isCutOff?: true
}

export interface HoldSpan {
  readonly kind: OperationHold['kind']
  readonly cause: string
  readonly from: number
  readonly to?: number
}

/** A health check's first result, or a later result that changes from passing to failing or back. */
export interface CheckVerdict {
  readonly check: string
  readonly node?: string
  readonly at: number
  /** The check's failure message. It is absent if the check passes. */
  readonly failure?: string
}

export interface Timeline {
  /** A counter that increases with each change to the timeline that is worth storing. */
  readonly revision: number
  /** The ways in which nodes differed from the desired settings and version before they were changed. */
  readonly changes: readonly string[]
  readonly current: readonly Turn[]
  readonly ended: readonly Turn[]
  readonly holds: readonly HoldSpan[]
  /** The planned nodes that are not done. Nothing else could name one that is deleted before its turn. */
  readonly toGo?: readonly string[]
  /** The changes in the results of health checks. The list is absent until a check has given a result. */
  readonly verdicts?: readonly CheckVerdict[]
  /** Set if details were dropped to keep the timeline small. */
  readonly isTrimmed?: true
}

export const EMPTY_TIMELINE: Timeline = { revision: 0, changes: [], current: [], ended: [], holds: [] }

export interface Moment {
  readonly status: NodeOperationStatus
  /**
   * The names of the nodes in the running batch. They are passed separately, because a reconcile that only does
   * bookkeeping lists none of them in the status.
   */
  readonly batch: ReadonlySet<string>
  /** The names of the nodes that this reconcile reports as done. */
  readonly done: ReadonlySet<string>
  /** Whether this is the first moment that is recorded after the timeline was read back from storage. */
  readonly isResumed: boolean
  readonly now: number
  readonly health?: readonly HealthFacts[]
  changesOf(node: string): readonly string[]
  /** Returns the nodes that the operation has to change, or undefined if they are not known. It is called until they are. */
  planned?(): readonly string[] | undefined
}

/** The limits that keep a timeline small enough for a ConfigMap. */
const MAX = { changes: 20, stepsOfTurn: 40, reasons: 300, holds: 300, turnBytes: 700_000 }
export const MAX_VERDICTS = 300
/**
 * How long a reason for waiting must have lasted to keep its own entry in the timeline. A briefer one is overwritten by
 * the next reason in the same step or hold.
 */
const LASTING_MS = 3_000
/**
 * A hold that resumes within this time is recorded as one hold. Such a short break usually comes from a reconcile that
 * only did bookkeeping.
 */
const FLICKER_MS = 1_000

export const isFinalStep = (step: NodeStep): boolean => step === 'Failed' || step === 'Skipped'

/** Returns true if two messages differ only in numbers, such as the seconds and attempts that they count. */
const isSameReason = (one = '', other = ''): boolean =>
  one === other || one.replace(/\d+( attempts?)?/g, '') === other.replace(/\d+( attempts?)?/g, '')

/**
 * Returns the timeline with the state of one reconcile added. Unless a node's turn ends, the cost does not grow with
 * the number of finished nodes.
 */
export function recordMoment(timeline: Timeline, moment: Moment): Timeline {
  const { status, batch, done, isResumed, now, changesOf } = moment
  const shown = new Map(status.nodes?.map((node) => [node.name, node]))
  const known = new Set(timeline.current.map(({ name }) => name))
  const begun = [...shown.values()].filter(({ name }) => !known.has(name))
  const turns = [...timeline.current, ...begun.map(({ name, group }): Turn => ({ name, group, from: now, steps: [] }))]
  const { current = [], over = [] } = Object.groupBy(
    turns.map((turn) => withStep(done.has(turn.name) ? { ...turn, isDone: true } : turn, shown.get(turn.name), now)),
    ({ name }) => (status.finishedAt === undefined && (shown.has(name) || batch.has(name)) ? 'current' : 'over'),
  )
  const ended = over.map((turn) => (isResumed && known.has(turn.name) ? cutOff(turn) : { ...turn, to: now }))
  const next = {
    ...timeline,
    changes: [...new Set([...timeline.changes, ...begun.flatMap(({ name }) => changesOf(name)).map(truncate)])].slice(
      0,
      MAX.changes,
    ),
    current,
    ended: ended.length === 0 ? timeline.ended : [...timeline.ended, ...ended],
    holds: withHold(timeline.holds, status, now),
    ...withVerdicts(timeline, moment),
    ...withToGo(timeline, moment),
  }
  return { ...next, revision: timeline.revision + Number(!isSameShape(timeline, next)) }
}

/** A node whose machine Kobe terminates leaves the list at once, so that a crash cannot make it look deleted by somebody else. */
function withToGo(timeline: Timeline, { status, done, planned }: Moment): Pick<Timeline, 'toGo'> {
  const toGo = timeline.toGo ?? planned?.()
  const over = new Set([
    ...done,
    ...(status.nodes ?? []).flatMap(({ name, step }) => (step === 'Terminating' ? name : [])),
  ])
  const isOver = (name: string): boolean => over.has(name)
  return toGo ? { toGo: over.size > 0 && toGo.some(isOver) ? toGo.filter((name) => !isOver(name)) : toGo } : {}
}

export const cutOff = (turn: Turn): Turn => ({ ...turn, to: turn.from + (turn.steps.at(-1)?.[1] ?? 0), isCutOff: true })

function isSameShape(before: Timeline, after: Timeline): boolean {
  const shape = ({ current, ended, holds }: Timeline): string =>
    [ended.length, holds.length, holds.at(-1)?.to, ...current.map(({ steps }) => steps.length)].join()
  const reason = (turn: Turn | undefined): string | undefined => turn?.steps.at(-1)?.[2]
  return (
    before.verdicts === after.verdicts &&
    before.toGo === after.toGo &&
    shape(before) === shape(after) &&
    after.current.every((turn, index) => isSameReason(reason(turn), reason(before.current[index])))
  )
}

/**
 * Returns the updated `verdicts`, or an empty object if no check has changed between passing and failing. If there are
 * too many changes, the latest ones are kept.
 */
function withVerdicts({ verdicts = [] }: Timeline, { health = [], now }: Moment): Pick<Timeline, 'verdicts'> {
  const changes = health.flatMap(({ name: check, node, passes, pending, message, streak }) => {
    const last = verdicts.findLast((one) => one.check === check && one.node === node)
    if (pending || (last !== undefined && (last.failure === undefined) === passes > 0)) return []
    const at = Math.max(streak?.from ?? now, last?.at ?? 0)
    return omitUndefined<CheckVerdict>({ check, node, at, failure: passes > 0 ? undefined : truncate(message) })
  })
  if (changes.length === 0) return {}
  return { verdicts: [...verdicts, ...changes].slice(-MAX_VERDICTS) }
}

function withStep(turn: Turn, node: OperationNode | undefined, now: number): Turn {
  if (node === undefined) return turn
  const { step, message } = node
  const [lastStep, lastOffset = 0, lastReason] = turn.steps.at(-1) ?? []
  if (step === lastStep && (message ?? lastReason) === lastReason) return turn
  const offset = Math.max(lastOffset, Math.round(now - turn.from))
  const isNewReason =
    offset - lastOffset >= LASTING_MS && turn.steps.length < MAX.stepsOfTurn / 2 && !isSameReason(message, lastReason)
  const isNew = (step !== lastStep || isNewReason) && turn.steps.length < MAX.stepsOfTurn
  const [kept, from] = isNew ? [turn.steps, offset] : [turn.steps.slice(0, -1), lastOffset]
  return { ...turn, steps: [...kept, message ? [step, from, message] : [step, from]] }
}

function withHold(holds: readonly HoldSpan[], { hold, phase }: NodeOperationStatus, now: number): readonly HoldSpan[] {
  const last = holds.at(-1)
  const closed = last !== undefined && last.to === undefined ? holds.with(-1, { ...last, to: now }) : holds
  if (hold === undefined) return phase === 'Frozen' ? holds : closed
  const next = { kind: hold.kind, cause: truncate(hold.cause), from: now }
  const goesOn =
    last?.kind === next.kind &&
    now - (last.to ?? now) < FLICKER_MS &&
    (now - last.from < LASTING_MS || isSameReason(last.cause, next.cause))
  return goesOn ? holds.with(-1, { ...next, from: last.from }) : [...closed, next]
}

/** Returns the `most` items with the highest weight, heaviest first. */
const heaviest = <T>(items: readonly T[], most: number, weightOf: (item: T) => number): T[] =>
  items.toSorted((a, b) => weightOf(b) - weightOf(a)).slice(0, most)

/**
 * Returns the timeline cut down to fit into a ConfigMap. It keeps failures, the longest waits, and the reasons of the
 * longest steps. If the turns still take too much room, it also drops those of the quickest nodes.
 */
export function trimTimeline(timeline: Timeline): Timeline {
  const always = Number.MAX_SAFE_INTEGER
  const lengthOf = ({ from, to = always }: Turn | HoldSpan): number => to - from
  const weightOf = (turn: Turn): number => (turn.steps.some(([step]) => isFinalStep(step)) ? always : lengthOf(turn))
  let bytes = 0
  const turns = heaviest(timeline.ended, always, weightOf).filter(({ name, steps }) => {
    // This estimates the size of the turn after compression, which removes the text that repeats.
    bytes += name.length + 10 + 6 * steps.length
    return bytes <= MAX.turnBytes
  })
  const reasons = turns.flatMap((turn) =>
    turn.steps.flatMap((entry, index) => {
      const ms = (turn.steps[index + 1]?.[1] ?? lengthOf(turn)) - entry[1]
      return entry[2] === undefined ? [] : { entry, weight: isFinalStep(entry[0]) ? always : ms }
    }),
  )
  if (turns.length === timeline.ended.length && reasons.length <= MAX.reasons && timeline.holds.length <= MAX.holds)
    return timeline
  const explained = new Set(heaviest(reasons, MAX.reasons, ({ weight }) => weight).map(({ entry }) => entry))
  return {
    ...timeline,
    ended: turns.map((turn) => ({
      ...turn,
      steps: turn.steps.map((entry): StepEntry => (explained.has(entry) ? entry : [entry[0], entry[1]])),
    })),
    holds: heaviest(timeline.holds, MAX.holds, lengthOf).sort((a, b) => a.from - b.from),
    isTrimmed: true,
  }
}
