/** Turns the updates of an operation into log lines. Each change is printed once. */
import { elapsed } from '../../base/short-duration.ts'
import { holdKind, shortWaitText, waitText } from './older-servers.ts'
import { isInFlight, type OperationNodeView, type OperationView, progressText, shownNodes } from './operation-view.ts'
import { leftText } from './render-operation.ts'

/** What was last printed about a node. */
interface ChangeLine {
  readonly step: string
  readonly waitingFor: string
  readonly at: number
}

interface ChangeLog {
  /** Returns the lines to print for an update. `now` is in milliseconds. */
  push(operation: OperationView, now: number): readonly string[]
}

/** The message of a waiting node changes with each attempt, so it is printed at most this often. */
const REPEAT_MS = 15_000

/** `isNews` tells whether a cause has yet to be printed. */
export function createChangeLog(isNews: (cause: string) => boolean = () => true): ChangeLog {
  const told = new Map<string, ChangeLine>()
  const finished: Finished = { names: new Set(), counted: 0 }
  let last: OperationView | undefined
  return {
    push(operation, now) {
      const phase = [...phaseLines(last, operation, now), ...holdLines(last, operation, isNews)]
      const nodes = [
        ...doneLines(told, finished, operation),
        ...shownNodes(operation).flatMap((node) => nodeLines(told, node, now)),
      ]
      last = operation
      // The result is the last line of a job's log.
      return operation.ended ? [...nodes, ...phase] : [...phase, ...nodes]
    },
  }
}

function phaseLines(before: OperationView | undefined, after: OperationView, now: number): string[] {
  const { cluster, type, name, phase, cancelRequested } = after
  const lines: string[] = []
  const far = [progressText(after), after.ended ? undefined : leftText(after.eta, now)]
  const progress = far.filter(Boolean).join(', ')
  if (before?.phase !== phase)
    lines.push([`${cluster}: ${type} ${name} is ${phase}`, progress].filter(Boolean).join(', '))
  else if (before.progress?.done !== after.progress?.done && progress !== '') lines.push(`${cluster}: ${progress}`)
  if (cancelRequested && before?.cancelRequested === false)
    lines.push(`${cluster}: cancel requested: it ends after the nodes in flight`)
  return lines
}

/** A hold needs a line of its own, because no node line explains it. */
function holdLines(
  before: OperationView | undefined,
  after: OperationView,
  isNews: (cause: string) => boolean,
): string[] {
  const { cluster, message = '', hold } = after
  if ([undefined, holdKind(before)].includes(holdKind(after))) return []
  if (isNews(hold?.cause ?? message)) return [`${cluster}: ${message}`]
  return holdKind(after) === 'Frozen'
    ? [`${cluster}: frozen. To continue, fix the cause above and run \`kobe node unfreeze ${cluster}\``]
    : []
}

function nodeLines(told: Map<string, ChangeLine>, node: OperationNodeView, now: number): string[] {
  const { name, step, estimateMs } = node
  const before = told.get(name)
  const isNews = before?.step !== step
  // Most drains end before their next line is due, and only a slow one needs its pods and causes.
  const waitingFor = isNews ? shortWaitText(node) : waitText(node)
  const isDue = before !== undefined && waitingFor !== before.waitingFor && now - before.at >= REPEAT_MS
  if (!(isNews || isDue)) return []
  told.set(name, { step, waitingFor, at: now })
  const estimate = estimateMs === undefined ? '' : `, about ${elapsed(estimateMs)}`
  // The result of the operation says why a node has failed.
  const details =
    step === 'Failed' || waitingFor === '' ? '' : `${step === 'Skipped' ? ':' : ', waits for:'} ${waitingFor}`
  return [`${name}: ${step}${details}${estimate}`]
}

/** Nodes that are no longer shown and not yet reported, and how many of the operation's count are accounted for. */
interface Finished {
  readonly names: Set<string>
  counted: number
}

/**
 * Nodes that failed or were skipped stay in the list. One that leaves it is done once the count says so: a rotation that
 * freezes also drops the nodes that it gives back.
 */
function doneLines(told: Map<string, ChangeLine>, finished: Finished, operation: OperationView): string[] {
  const { phase, progress } = operation
  collectGone(told, finished, operation)
  const names = [...finished.names]
  // A resumed run gets its first count late, and that includes the nodes of its earlier parts.
  if (told.size + names.length === 0) finished.counted = progress?.done ?? 0
  const isCounted = phase === 'Succeeded' || finished.counted + names.length <= (progress?.done ?? 0)
  if (isCounted || phase === 'Frozen') finished.names.clear()
  if (!isCounted || phase === 'Failed') return []
  finished.counted += names.length
  return names.map((name) => `${name}: done`)
}

function collectGone(told: Map<string, ChangeLine>, finished: Finished, operation: OperationView): void {
  const shown = new Set(shownNodes(operation).map(({ name }) => name))
  for (const name of shown) finished.names.delete(name)
  for (const [name, { step }] of told) {
    if (shown.has(name) || !isInFlight({ step })) continue
    told.delete(name)
    finished.names.add(name)
  }
}
