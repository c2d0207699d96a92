/** Renders an operation as a screen: a header, a line for each node in flight, recent notes and a footer. */

import { elapsed } from '../../base/short-duration.ts'
import { someOf } from '../../base/some-of.ts'
import { covers, repeats } from '../causes.ts'
import { clockTime, since } from './elapsed.ts'
import { aligned, type Line, type Piece, piece, type Tone, widthOf, wrapped } from './line.ts'
import { holdKind, shortWaitText, waitText } from './older-servers.ts'
import {
  isInFlight,
  type OperationNodeView,
  type OperationView,
  progressText,
  shownNodes,
  type TimedNote,
} from './operation-view.ts'

export interface ScreenView {
  readonly operation: OperationView
  /** Oldest first. */
  readonly notes: readonly TimedNote[]
  /** Why the connection is lost, if it is. */
  readonly trouble?: string | undefined
  /** The last line, such as what Ctrl-C does. */
  readonly footer?: string | undefined
}

interface ScreenSize {
  readonly rows: number
  readonly columns: number
}

const MOST_NOTES = 5

/** Returns at most `rows` lines. `now` is in milliseconds. */
export function renderOperation(view: ScreenView, now: number, { rows, columns }: ScreenSize): Line[] {
  const { operation, notes, trouble, footer } = view
  const head = [...header(view, now, columns), ...causeLines(operation, { rows, columns })]
  const foot: Line[] = [
    ...(trouble === undefined ? [] : [[piece(trouble, 'busy')]]),
    ...(footer === undefined ? [] : [[piece(footer, 'faint')]]),
  ]
  const room = rows - head.length - foot.length
  const table = nodeTable(operation, now, { rows: room, columns })
  const causes = causesOf(operation)
  const news = notes.filter(({ message }) => !repeats(message, causes))
  const recent = recentNotes(news, now, Math.min(MOST_NOTES, room - table.length))
  return [...head, ...table, ...recent, ...foot].slice(0, rows)
}

const PHASE_TONES: Readonly<Record<string, Tone>> = {
  Succeeded: 'good',
  Failed: 'bad',
  Cancelled: 'busy',
  Superseded: 'busy',
  Frozen: 'busy',
}

function header({ operation }: ScreenView, now: number, columns: number): Line[] {
  const { name, cluster, state, type, phase, ended, cancelRequested } = operation
  const asked = cancelRequested && !ended ? ', cancel requested' : ''
  const title: Line = [
    piece(cluster, 'strong'),
    // The state that an operation gave its cluster no longer applies once it has ended.
    piece(state === undefined || ended ? '  ' : `  ${state}  `, 'faint'),
    piece(`${type} ${name}  `),
    piece(`${phase}${asked}`, PHASE_TONES[phase] ?? 'plain'),
  ]
  return [
    title,
    [
      ...bar(operation, columns),
      piece([progressText(operation), ...timeTexts(operation, now)].filter(Boolean).join(', ')),
    ],
  ]
}

/** The causes that the header and the table of nodes give. */
export const causesOf = ({ message, hold, result, nodes }: OperationView): (string | undefined)[] => [
  message,
  hold?.cause,
  result?.summary,
  ...nodes.map(waitText),
]

function nextStep(operation: OperationView): string | undefined {
  const { cluster, name, phase, cancelRequested } = operation
  if (phase === 'Failed')
    return `fix the cause, and run the operation again; \`kobe node report ${name}\` shows what it did`
  if (phase !== 'Frozen' || cancelRequested) return undefined
  return `when the cause is gone, run \`kobe node unfreeze ${cluster}\``
}

function causeLines(operation: OperationView, { rows, columns }: ScreenSize): Line[] {
  const { message = '', hold } = operation
  const next = nextStep(operation)
  // A long cause must not push the next command off the screen.
  const most = Math.max(1, rows - 8)
  if (next === undefined)
    return wrapped('', message, columns, holdKind(operation) === 'Paused' ? 'busy' : 'faint').slice(0, most)
  return [
    ...wrapped('Cause  ', hold?.cause ?? message, columns, 'busy').slice(0, most),
    ...wrapped('Next   ', next, columns, 'strong'),
  ]
}

const BAR = 20
const ROOM_FOR_BAR = 70

function bar({ progress }: OperationView, columns: number): Piece[] {
  if (progress === undefined || progress.total === 0 || columns < ROOM_FOR_BAR) return []
  const { total, done, inFlight } = progress
  const full = Math.floor((done / total) * BAR)
  const moving = Math.min(BAR - full, Math.ceil((inFlight / total) * BAR))
  return [
    piece('['),
    piece('#'.repeat(full), 'good'),
    piece('+'.repeat(moving), 'busy'),
    piece('.'.repeat(BAR - full - moving), 'faint'),
    piece('] '),
  ]
}

function timeTexts({ ended, startedAt, endedAt, eta }: OperationView, now: number): string[] {
  const running = since(startedAt, now)
  if (running === undefined) return []
  if (ended) return [`took ${since(startedAt, Date.parse(endedAt ?? '') || now)}`]
  const left = leftText(eta, now)
  return [`${running} so far`, ...(left === undefined ? [] : [`${left} (${clockTime(eta ?? '', now)})`])]
}

/** Returns text such as `about 2m left`, or undefined if there is no estimate or it has passed. */
export function leftText(eta: string | undefined, now: number): string | undefined {
  const left = Date.parse(eta ?? '') - now
  return left >= 1_000 ? `about ${elapsed(left)} left` : undefined
}

const STEP_TONES: Readonly<Record<string, Tone>> = { Failed: 'bad', Skipped: 'busy', Restoring: 'busy' }

/** A reason that does not fit into its row follows the table, once for all nodes that have it. */
function nodeTable(operation: OperationView, now: number, { rows, columns }: ScreenSize): Line[] {
  const nodes = shownNodes(operation)
  if (nodes.length === 0 || rows < 2) return []
  const shown = nodes.length + 1 <= rows ? nodes : nodes.slice(0, rows - 2)
  const rest = nodes.slice(shown.length)
  const titles = ['NODE', 'GROUP', 'STEP', 'FOR', 'LEFT', 'WAITS FOR'].map((text) => piece(text, 'faint'))
  const table = (reasonOf: (node: OperationNodeView) => string): Line[] =>
    aligned([titles, ...shown.map((node) => [...nodeRow(node, now), piece(reasonOf(node))])], '  ')
  const reasonOf = (node: OperationNodeView): string => {
    if (waitText(node) !== '' && covers(operation.message ?? '', waitText(node))) return 'see above'
    // Every drain waits for a few seconds, and its details would make a screen jump.
    return Number.isFinite(rows) && isInFlight(node) && now - Date.parse(node.since) < BRIEF_MS
      ? shortWaitText(node)
      : waitText(node)
  }
  const lines = table(reasonOf)
  if (rest.length > 0) return [...lines, [piece(`  and ${rest.length} more: ${stepCounts(rest)}`, 'faint')]]
  const long = shown.filter(
    (node, index) => widthOf(lines[index + 1] ?? []) > columns && reasonOf(node).length > BELOW.length,
  )
  const below = [...new Set(long.map(reasonOf))].flatMap((reason) => {
    const names = long.filter((node) => reasonOf(node) === reason).map(({ name }) => name)
    return wrapped('  - ', `${someOf(names)}: ${reason}`, columns)
  })
  if (lines.length + below.length > rows) return lines
  return [...table((node) => (long.includes(node) ? BELOW : reasonOf(node))), ...below]
}

const BRIEF_MS = 10_000
const BELOW = 'see below'

const nodeRow = (node: OperationNodeView, now: number): Piece[] => [
  piece(node.name, 'strong'),
  piece(node.group),
  piece(node.step, STEP_TONES[node.step] ?? 'plain'),
  piece(since(node.since, now) ?? ''),
  piece(node.estimateMs === undefined ? '' : `~${elapsed(node.estimateMs)}`),
]

/** `12 Draining, 3 Starting`. */
function stepCounts(nodes: readonly Pick<OperationNodeView, 'step'>[]): string {
  const counts = new Map<string, number>()
  for (const { step } of nodes) counts.set(step, (counts.get(step) ?? 0) + 1)
  return [...counts].map(([step, count]) => `${count} ${step}`).join(', ')
}

function recentNotes(notes: readonly TimedNote[], now: number, room: number): Line[] {
  return room <= 0 ? [] : notes.slice(-room).map((note) => noteLine(note, now))
}

export function noteLine({ at, reason, message, level }: TimedNote, now: number): Line {
  return [
    ...(at === undefined ? [] : [piece(`${clockTime(at, now)}  `, 'faint')]),
    piece(`${reason}  `, level === 'Warning' ? 'busy' : 'faint'),
    piece(message),
  ]
}
