/**
 * Shows a node operation while it runs: redrawn in place on a terminal, as log lines in a pipe, as one event per line
 * with `-o json`, or only at its end with `-o yaml`.
 */

import type { KobeError } from '../../../client/errors.ts'
import type { OperationNote, OperationView } from '../../../client/follow-operation.ts'
import type { CommandContext } from '../../define-command.ts'
import { Checklist, type Entry } from './checklist.ts'
import { clockTime } from './elapsed.ts'
import type { TurnWords } from './node-turn.ts'
import { isInFlight, reasonsShown } from './operation-view.ts'
import { renderOperation } from './render-operation.ts'

interface Presenter {
  operation(operation: OperationView): void
  note(note: OperationNote): void
  /** Reports that the connection to Kobe is lost. It is called with undefined when the connection is restored. */
  trouble(error: KobeError | undefined): void
  /** Finishes the display. `ended` is the operation's final state, or undefined if it has not ended. */
  done(ended: OperationView | undefined): Promise<void>
}

interface Shown extends Omit<TurnWords, 'isWide'> {
  /** The last line of the live display, such as what Ctrl-C does. */
  readonly footer: string
  /** The warnings that were already printed with the plan, and are not repeated. */
  readonly forecast?: readonly OperationNote[] | undefined
  /** Returns the operation's latest status if `--quiet` keeps that from the display. */
  readonly unshown?: () => OperationView | undefined
  /** The clock by which the operation's times were taken. The default is this machine's. */
  readonly clock?: { now(): number }
}

export function createPresenter(context: CommandContext, shown: Shown): Presenter {
  const { format } = context
  if (context.quiet) {
    let last: OperationView | undefined
    const presenter = createPresenter(
      { ...context, quiet: false, terminal: undefined },
      { ...shown, unshown: () => last },
    )
    return {
      ...presenter,
      operation(operation) {
        last = operation
      },
      note: (note) => (note.level === 'Warning' ? presenter.note(note) : undefined),
    }
  }
  if (format === 'json') return eventPresenter(context)
  if (format === 'yaml') return endPresenter(context)
  return textPresenter(context, shown)
}

const SECOND_MS = 1_000
/**
 * How long before or after a status update a note about the same cause may arrive. Warnings are delayed by this time,
 * so that such duplicates can be dropped.
 */
const NOTE_LAG_MS = 2_000

/**
 * The reasons of notes that are not printed as warnings, because the node's own line and the result already say what
 * blocks a drain and why it was skipped.
 */
const TOLD_BY_NODES = ['DrainPreview', 'DrainSkipped']

const troubleText = ({ message, why }: KobeError): string =>
  `not connected: ${message}${why === undefined ? '' : ` (${why})`}; trying again`

/**
 * Returns a queue of warning notes. Each is delayed by `NOTE_LAG_MS`, and dropped if the operation's status shows the
 * same cause in that time.
 */
function createWarnings(forecast: readonly OperationNote[]) {
  const shownAt = new Map<string, number>()
  const told = new Set(forecast.map(({ message }) => message))
  let waiting: (OperationNote & { readonly receivedAt: number })[] = []
  return {
    add(note: OperationNote, now: number): void {
      if (note.level === 'Warning' && !TOLD_BY_NODES.includes(note.reason) && !told.has(note.message))
        waiting.push({ ...note, receivedAt: now })
      told.add(note.message)
    },
    due(operation: OperationView | undefined, now: number, isLast: boolean): OperationNote[] {
      for (const reason of operation ? reasonsShown(operation) : []) shownAt.set(reason, now)
      const ripe = waiting.filter(({ receivedAt }) => isLast || now - receivedAt >= NOTE_LAG_MS)
      waiting = waiting.slice(ripe.length)
      return ripe.filter(({ reason, receivedAt }) => (shownAt.get(reason) ?? 0) < receivedAt - NOTE_LAG_MS)
    },
  }
}

/**
 * Returns true if the note is about a freeze that is over. The server sends all earlier notes to a new viewer, who
 * would otherwise be told to unfreeze an operation that is running.
 */
const isLiftedFreeze = ({ message }: OperationNote, operation: OperationView | undefined): boolean =>
  message.startsWith('frozen') && operation !== undefined && operation.phase !== 'Frozen'

function textPresenter(
  { output, format, terminal }: CommandContext,
  { footer, forecast = [], unshown, clock = Date, ...words }: Shown,
): Presenter {
  const isWide = format === 'wide'
  const checklist = new Checklist({ ...words, isWide })
  const warnings = createWarnings(forecast)
  let operation: OperationView | undefined
  let isTroubled = false
  const deleted = new Set<string>()
  function print({ label, text, tone }: Entry): void {
    if (terminal === undefined) output.say(`${clockTime(clock.now(), clock.now())}  ${label}`, text)
    else if (tone !== undefined) output.say(label, text, tone)
  }
  function update(isLast = false): void {
    const now = clock.now()
    const current = operation
    for (const note of warnings.due(current, now, isLast))
      if (!isLiftedFreeze(note, current ?? unshown?.())) print({ label: 'warning: ', text: note.message, tone: 'busy' })
    if (current === undefined) return
    newDeletions(current, deleted).forEach(print)
    checklist.push(current, now).forEach(print)
    const turns = checklist.turns.filter(({ node }) => isInFlight(node))
    if (terminal)
      output.live((size) =>
        isLast || current.ended
          ? []
          : renderOperation({ operation: current, turns, footer, subject: words.subject }, now, size),
      )
  }
  // The display is also updated every second, because elapsed times advance and delayed lines become due without any event.
  const ticking = setInterval(update, SECOND_MS).unref()
  return {
    operation(next) {
      operation = next
      // An ended operation is not drawn yet. Its last notes arrive after it, and `done` prints both in the right order.
      if (!next.ended) update()
    },
    note(note) {
      if (isWide) print({ label: `${note.reason}  `, text: note.message, tone: 'faint' })
      else warnings.add(note, clock.now())
    },
    trouble(error) {
      if (error !== undefined && !isTroubled) output.note(`kobe: ${troubleText(error)}`)
      if (error === undefined && isTroubled) output.note('kobe: connected again')
      isTroubled = error !== undefined
    },
    async done(ended) {
      clearInterval(ticking)
      operation = ended ?? operation
      update(true)
      // If watching stops early (timeout or Ctrl-C), what the operation waits for is printed permanently, because the
      // live display is erased. A frozen operation does not need this, because its error gives the cause.
      if (terminal && operation?.phase === 'Running') for (const line of waitLines(operation, checklist)) print(line)
    },
  }
}

/** Returns a warning for each pod that a forced drain has deleted and whose UID is not in `told` yet. The UIDs are then added to `told`. */
function newDeletions({ forcedPods = [] }: OperationView, told: Set<string>): Entry[] {
  const news = forcedPods.filter(({ uid }) => !told.has(uid))
  for (const { uid } of news) told.add(uid)
  return news.map(({ name, budget }) => ({
    label: 'warning: ',
    text: `deleted ${name} despite budget ${budget}`,
    tone: 'bad',
  }))
}

function waitLines(operation: OperationView, { turns }: Checklist): Entry[] {
  if (operation.hold) return [{ label: '', text: operation.message ?? '', tone: 'busy' }]
  return turns
    .filter(({ obstacle }) => obstacle)
    .map((turn) => ({ label: turn.label, text: turn.describe(operation), tone: 'busy' }))
}

function eventPresenter({ output }: CommandContext): Presenter {
  let last: OperationView | undefined
  return {
    operation(operation) {
      last = operation
      output.event({ event: 'operation', operation })
    },
    note: (note) => output.event({ event: 'note', note }),
    trouble(error) {
      if (error !== undefined) output.note(troubleText(error))
    },
    async done(ended) {
      output.event(ended === undefined ? { event: 'detached', operation: last } : { event: 'end', operation: ended })
    },
  }
}

function endPresenter({ output }: CommandContext): Presenter {
  return {
    operation: () => undefined,
    note: () => undefined,
    trouble(error) {
      if (error !== undefined) output.note(`kobe: ${troubleText(error)}`)
    },
    async done(ended) {
      if (ended !== undefined) await output.data(ended, 'yaml')
    },
  }
}
