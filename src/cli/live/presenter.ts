/** Shows a followed operation: redrawn in place, as log lines, as one JSON value per event, or only at its end. */

import type { KobeError } from '../../client/errors.ts'
import type { OperationNote, OperationView } from '../../client/follow-operation.ts'
import { repeats } from '../causes.ts'
import type { CommandContext } from '../define-command.ts'
import { createChangeLog } from './describe-change.ts'
import { clockTime } from './elapsed.ts'
import { plainText } from './line.ts'
import { createNodePace, type ExpectedMs } from './node-pace.ts'
import type { TimedNote } from './operation-view.ts'
import { noteLine, renderOperation } from './render-operation.ts'
import { createScreen } from './screen.ts'

interface Presenter {
  operation(operation: OperationView): void
  note(note: OperationNote): void
  /** Called with undefined when the connection is restored. */
  trouble(error: KobeError | undefined): void
  /** Called last, with the final state if the operation has ended. */
  done(ended: OperationView | undefined): Promise<void>
}

export interface Shown {
  /** The last line of the screen, while it is drawn. */
  readonly footer: string
  /** The plan's estimates, if there is a plan. */
  readonly expectedMs?: ExpectedMs | undefined
}

export function createPresenter(context: CommandContext, shown: Shown): Presenter {
  const { format, terminal } = context
  if (context.quiet) {
    const presenter = createPresenter({ ...context, quiet: false, terminal: undefined }, shown)
    return {
      ...presenter,
      operation: () => undefined,
      note: (note) => (note.level === 'Warning' ? presenter.note(note) : undefined),
    }
  }
  if (format === 'json') return eventPresenter(context)
  if (format === 'yaml') return endPresenter(context)
  return terminal === undefined ? linePresenter(context, shown) : screenPresenter(context, terminal, shown)
}

const SECOND_MS = 1_000
/** No screen shows more notes than this. */
const KEPT_NOTES = 20

function screenPresenter(
  { format }: CommandContext,
  terminal: NonNullable<CommandContext['terminal']>,
  { footer, expectedMs }: Shown,
): Presenter {
  const screen = createScreen(terminal)
  const pace = createNodePace(expectedMs)
  const notes: TimedNote[] = []
  let operation: OperationView | undefined
  let trouble: string | undefined
  const draw = (foot?: string): void => {
    if (operation === undefined) return
    const now = Date.now()
    const view = { operation: pace.estimated(operation, now), notes, trouble, footer: foot }
    screen.draw(renderOperation(view, now, screen))
  }
  // The elapsed times must advance even without events.
  const ticking = setInterval(() => draw(footer), SECOND_MS)
  return {
    operation(next) {
      operation = next
      pace.see(next, Date.now())
      draw(footer)
    },
    note(note) {
      if (note.level === 'Debug' && format !== 'wide') return
      notes.push({ ...note, at: Date.now() })
      if (notes.length > KEPT_NOTES) notes.shift()
      draw(footer)
    },
    trouble(error) {
      trouble = error === undefined ? undefined : troubleText(error)
      draw(footer)
    },
    async done(ended) {
      clearInterval(ticking)
      operation = ended ?? operation
      trouble = undefined
      draw()
      screen.keep()
    },
  }
}

const troubleText = ({ message, why }: KobeError): string =>
  `not connected: ${message}${why === undefined ? '' : ` (${why})`}; trying again`

function linePresenter({ output, format }: CommandContext, { expectedMs }: Shown): Presenter {
  /** The causes that were printed since the operation last went on. */
  let told: string[] = []
  const isNews = (cause: string): boolean => !repeats(cause, told) && told.push(cause) > 0
  const log = createChangeLog(isNews)
  const pace = createNodePace(expectedMs)
  let isTroubled = false
  const say = (text: string): void => output.line(`${clockTime(Date.now(), Date.now())}  ${text}`)
  let last: OperationView | undefined
  const change = (operation: OperationView): void => {
    if (
      operation.phase === 'Running' &&
      (last?.phase === 'Frozen' || last?.progress?.done !== operation.progress?.done)
    )
      told = []
    last = operation
    const now = Date.now()
    pace.see(operation, now)
    for (const line of log.push(pace.estimated(operation, now), now)) say(line)
  }
  // The log holds back a cause that follows another one closely, and no further update may come while the node waits.
  const ticking = setInterval(() => last && change(last), SECOND_MS).unref()
  return {
    operation: change,
    note(note) {
      // The log already has the steps of the nodes, so only warnings are added.
      const { at: _, ...untimed } = note
      if (format === 'wide' || (note.level === 'Warning' && isNews(note.message))) say(plainText(noteLine(untimed, 0)))
    },
    trouble(error) {
      if (error !== undefined && !isTroubled) output.note(`kobe: ${troubleText(error)}`)
      if (error === undefined && isTroubled) output.note('kobe: connected again')
      isTroubled = error !== undefined
    },
    async done(ended) {
      clearInterval(ticking)
      if (ended !== undefined) change(ended)
    },
  }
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
