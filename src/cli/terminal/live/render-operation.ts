/** Renders the current state of a node operation: its nodes, then its progress, and last whatever is blocking it. */

import { printable } from '../../../base/control-characters.ts'
import { outageText } from '../../../wording/describe-outages.ts'
import { since } from './elapsed.ts'
import { folded, type Line, piece, type Tone, wrapped } from './line.ts'
import type { NodeTurn } from './node-turn.ts'
import { isInFlight, leftText, type OperationView, phaseText, plainMessage, progressText } from './operation-view.ts'
import type { ScreenSize } from './screen.ts'

interface ScreenView {
  readonly operation: OperationView
  readonly turns: readonly NodeTurn[]
  /** What to call the operation. Default: its type and name. */
  readonly subject?: string | undefined
  /** The last line, such as what Ctrl-C does. */
  readonly footer?: string | undefined
  /** True with `-o wide`, which keeps the reason codes in the operation's message. */
  readonly isWide?: boolean
}

/** Returns the lines that show the operation, at most `rows` of them. `now` is in epoch milliseconds. */
export function renderOperation(view: ScreenView, now: number, { rows, columns }: ScreenSize): Line[] {
  const { footer = '' } = view
  const foot = [
    ...headline(view, now, columns),
    ...outageLines(view, columns),
    ...causeLines(view, { rows, columns }),
    ...wrapped('', footer, columns, 'faint'),
  ]
  return [...nodeLines(view, { rows: rows - foot.length, columns }), ...foot].slice(-rows)
}

const PHASE_TONES: Readonly<Record<string, Tone>> = { Succeeded: 'good', Failed: 'bad', Running: 'strong' }

function headline({ operation, subject }: ScreenView, now: number, columns: number): Line[] {
  const { name, cluster, type, phase, ended, cancelRequested, startedAt, endedAt = '' } = operation
  const took = since(startedAt, Date.parse(endedAt) || now)
  const figures = [
    progressText(operation),
    took && (ended ? `took ${took}` : `${took} so far`),
    leftText(operation, now),
  ]
  const title = `${cluster}: ${subject ?? `${type} ${name}`} ${phaseText(operation)}${cancelRequested && !ended ? ', cancel requested' : ''}`
  return [
    ...wrapped('', title, columns, PHASE_TONES[phase] ?? 'busy'),
    ...wrapped('', figures.filter(Boolean).join(', '), columns),
  ]
}

/**
 * Returns a line that says whether any workload is down. It is shown during an outage, and also during a wait or
 * failure, because that is the first thing that the user then wants to know. After a cancellation, it says that the
 * workloads which went down are back.
 */
function outageLines({ operation, turns }: ScreenView, columns: number): Line[] {
  const isDown = operation.gaps?.items?.some(({ ongoing }) => ongoing)
  const wasDown = operation.phase === 'Cancelled' && operation.gaps?.items?.length
  const isTroubled = operation.remedy || operation.hold || turns.some(({ obstacle }) => obstacle)
  const outage = (isDown || wasDown || isTroubled) && outageText(operation)
  return wrapped('', outage ? `${outage}.` : '', columns, isDown ? 'bad' : 'plain')
}

function causeLines({ operation, turns, isWide }: ScreenView, { rows, columns }: ScreenSize): Line[] {
  const { hold } = operation
  const message = plainMessage(operation, isWide)
  const next = operation.remedy
  // The cause is limited to this many lines, so that a long one does not push the suggested command off the screen.
  const most = Math.max(1, rows - 10)
  if (next !== undefined)
    return [
      ...wrapped('Cause  ', hold?.cause ?? message, columns, 'busy').slice(0, most),
      ...wrapped('Next   ', next, columns, 'strong'),
    ]
  const isHeld = operation.hold !== undefined
  // The operation's message is hidden while a batch simply runs, because it only counts the steps that the nodes' own lines show.
  const isRepeated = !isHeld && turns.length > 0 && turns.every(({ node }) => isInFlight(node))
  return wrapped('', isRepeated ? '' : message, columns, isHeld ? 'busy' : 'plain').slice(0, most)
}

/** Returns the lines for one node. If an earlier node waits for the same thing, the text is shortened to `waiting, like <that node>`. */
function linesOf(turn: NodeTurn, { operation, turns }: ScreenView, columns: number): Line[] {
  const { label, obstacle, node } = turn
  const first = (obstacle && isInFlight(node) && turns.find((other) => other.obstacle === obstacle)) || turn
  const text = first === turn ? turn.describe(operation) : `waiting, like ${first.node.name}`
  return folded(printable(label + text), columns, label.length < columns / 2 ? label.length : 2).map((line) => [
    piece(line, obstacle ? 'busy' : 'plain'),
  ])
}

/** Returns the lines for as many nodes as fit into `rows`, followed by `and N more` for the rest. */
function nodeLines(view: ScreenView, { rows, columns }: ScreenSize): Line[] {
  const lines: Line[] = []
  for (const [at, turn] of view.turns.entries()) {
    const own = linesOf(turn, view, columns)
    const left = view.turns.length - at
    if (lines.length + own.length + Math.min(1, left - 1) > rows)
      return [...lines, [piece(`and ${left} more`, 'faint')]]
    lines.push(...own)
  }
  return lines
}
