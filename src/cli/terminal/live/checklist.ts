/**
 * Turns the status updates of a node operation into lines of output: one for each real change, and a periodic "no
 * change" line during a long wait.
 */

import { causeKey } from '../../../api/causes.ts'
import { elapsed } from '../../../base/short-duration.ts'
import { someOf } from '../../../base/some-of.ts'
import { ACTIVITIES } from '../../../wording/node-steps.ts'
import type { Tone } from './line.ts'
import { BRIEF_MS, NodeTurn, type TurnWords } from './node-turn.ts'
import type { OperationNodeView, OperationView } from './operation-view.ts'
import { isInFlight, leftText, phaseText, progressText } from './operation-view.ts'

export interface Entry {
  readonly label: string
  readonly text: string
  /** The line's colour. On a terminal, only entries with a tone are printed as permanent lines, because the live display shows the rest. */
  readonly tone?: Tone
}

/** The last line that was printed about a node, or about the reason why the operation waits. */
interface Told {
  /** The state that the line was about. When this changes, a new line is printed at once. */
  readonly key: string
  readonly text: string
  readonly at: number
}

/** The minimum time between two lines about the same state whose text differs, for example in a count. */
const REPEAT_MS = 15_000
const SIGN_OF_LIFE_MS = 60_000

export class Checklist {
  readonly #words: TurnWords
  readonly #turns = new Map<string, NodeTurn>()
  /** The nodes that the operation's status has stopped listing, but does not count as done yet. */
  readonly #gone = new Map<string, NodeTurn>()
  readonly #places = new Map<string, number>()
  readonly #told = new WeakMap<object, Told>()
  /** How many of the nodes that the operation counts as done have been reported. */
  #counted = 0
  #hold: { readonly key: string; readonly since: number } | undefined
  #last: OperationView | undefined
  #changedAt = 0
  #signsOfLife = 0

  constructor(words: TurnWords) {
    this.#words = words
  }

  get turns(): NodeTurn[] {
    return [...this.#turns.values()]
  }

  /**
   * Returns the lines to print for the operation's latest status. Call it periodically even if nothing has changed,
   * because some lines become due only after a delay.
   */
  push(operation: OperationView, now: number): Entry[] {
    const about = (text: string): Entry => ({
      label: '',
      text: `${operation.cluster}: ${text}`,
      ...(operation.phase === 'Succeeded' && { tone: 'good' }),
    })
    const own = [...phaseLines(this.#last, operation, this.#words), ...this.#holdLines(operation, now)].map(about)
    const done = this.#doneLines(operation, now)
    const left = done.length > 0 && leftText(operation, now)
    const nodes = [
      ...done,
      ...(left ? [about(left)] : []),
      ...operation.nodes.flatMap((node) => this.#nodeLines(operation, node, now)),
    ]
    if (this.#last === undefined) this.#changedAt = now
    this.#last = operation
    if (own.length + nodes.length === 0) return this.#signOfLife(operation, now).map(about)
    this.#changedAt = now
    this.#signsOfLife = 0
    return operation.ended ? [...nodes, ...own] : [...own, ...nodes]
  }

  #isDue(subject: object, next: Told): boolean {
    const last = this.#told.get(subject)
    const isDue = last?.key !== next.key || (last.text !== next.text && next.at - last.at >= REPEAT_MS)
    if (isDue) this.#told.set(subject, next)
    return isDue
  }

  #holdLines(operation: OperationView, now: number): string[] {
    const kind = operation.hold?.kind
    const key = `${kind} ${operation.reason}`
    if (this.#hold?.key !== key) this.#hold = { key, since: now }
    if (kind === undefined || (kind === 'Waiting' && now - this.#hold.since < BRIEF_MS)) return []
    const text = operation.message ?? ''
    return this.#isDue(this.#hold, { key, text, at: now }) ? [text] : []
  }

  #nodeLines(operation: OperationView, node: OperationNodeView, now: number): Entry[] {
    // The server's timestamp is used only for nodes that are already in progress in the first update. Later nodes are
    // timed by the local clock, because the two clocks may differ.
    const first = this.#last ? { ...node, since: new Date(now).toISOString() } : node
    const turn =
      this.#turns.get(node.name) ??
      this.#gone.get(node.name) ??
      new NodeTurn(first, this.#placeOf(node, operation), this.#words, now)
    this.#turns.set(node.name, turn)
    this.#gone.delete(node.name)
    turn.see(node, now)
    if (isInFlight(node)) return this.#progressLines(operation, turn, now)
    const { label, activity } = turn
    if (!this.#isDue(turn, { key: activity, text: '', at: now })) return []
    // The reason is omitted for a failed node, and for a left-out node of an ended operation, because the operation's result gives it.
    return [
      node.step === 'Failed'
        ? {
            label,
            text: operation.result?.suspects?.includes(node.name) ? 'has turned out to be suspect' : activity,
            tone: 'bad',
          }
        : { label, text: operation.ended ? activity : turn.describe(operation) },
    ]
  }

  #progressLines(operation: OperationView, turn: NodeTurn, now: number): Entry[] {
    const { label, activity, obstacle, node } = turn
    const text = turn.describe(operation)
    const key = obstacle ? `${activity} ${node.cause && causeKey(node.cause)}` : activity
    const isSilent =
      text === ACTIVITIES.Claimed ||
      text === 'waiting' ||
      (!obstacle && this.#told.get(turn)?.key.startsWith(`${activity} `) && text === activity)
    return !isSilent && this.#isDue(turn, { key, text, at: now }) ? [{ label, text }] : []
  }

  /**
   * Returns the node's position in the operation, such as `[2/5] `. The position is remembered, because a finished node
   * may be listed again if it turns out to be broken.
   */
  #placeOf({ name }: OperationNodeView, { progress }: OperationView): string {
    const place = this.#places.get(name) ?? this.#counted + this.#turns.size + this.#gone.size + 1
    this.#places.set(name, place)
    return progress === undefined || place > progress.total ? '' : `[${place}/${progress.total}] `
  }

  /**
   * Returns a "done" line for each node that the status has stopped listing. Such a node is reported only once the
   * operation's count of done nodes includes it, because a rotation that freezes also unlists nodes, which it returns
   * to service unchanged.
   */
  #doneLines(operation: OperationView, now: number): Entry[] {
    const { phase, progress: { done = 0 } = {} } = operation
    const shown = new Set(operation.nodes.map(({ name }) => name))
    for (const turn of this.turns.filter(({ node }) => !shown.has(node.name) && isInFlight(node))) {
      turn.see(turn.node, now)
      this.#turns.delete(turn.node.name)
      this.#gone.set(turn.node.name, turn)
    }
    const gone = [...this.#gone.values()].filter(({ node }) => !shown.has(node.name))
    // Until a node has been seen, the server's count of done nodes is taken as the starting point. A resumed run
    // reports its first count late, and that count includes the nodes from before the resume.
    if (this.#turns.size + this.#gone.size === 0) this.#counted = done
    if (this.#wereDeleted(operation, gone.length)) return this.#deletedLines(gone, done)
    if (phase !== 'Succeeded' && this.#counted + gone.length > done) {
      if (phase === 'Frozen') {
        this.#gone.clear()
        this.#places.clear()
      }
      return []
    }
    for (const { node } of gone) this.#gone.delete(node.name)
    this.#counted += gone.length
    return gone.map((turn) => ({ label: turn.label, text: turn.describeEnd(), tone: 'good' }))
  }

  /**
   * Returns true if the operation's total has shrunk enough to explain the unlisted nodes that are not counted as done.
   * A Node that is deleted while it is in progress leaves the total, and is never counted as done.
   */
  #wereDeleted({ phase, progress }: OperationView, unlisted: number): boolean {
    if (progress === undefined || (phase !== 'Running' && phase !== 'Succeeded')) return false
    const uncounted = this.#counted + unlisted - progress.done
    return uncounted > 0 && uncounted <= (this.#last?.progress?.total ?? 0) - progress.total
  }

  /**
   * Returns the lines for nodes that were deleted while in progress. If other nodes finished in the same update, the
   * counts do not show which is which, so the text allows for both.
   */
  #deletedLines(turns: readonly NodeTurn[], done: number): Entry[] {
    const text = done > this.#counted ? 'is done or was deleted' : 'was deleted before it was done'
    for (const { node } of turns) this.#gone.delete(node.name)
    this.#counted = done
    return turns.map(({ label }) => ({ label, text, tone: 'busy' }))
  }

  #signOfLife(operation: OperationView, now: number): string[] {
    const due = Math.floor((now - this.#changedAt) / SIGN_OF_LIFE_MS)
    // After five minutes without a change, the line is printed only every five minutes. That is still enough to keep a
    // CI system from ending the job as idle.
    if (due === this.#signsOfLife || (due > 5 && due % 5 !== 0)) return []
    this.#signsOfLife = due
    const busy = this.turns
      .filter(({ node }) => isInFlight(node))
      .map(({ node, obstacle, activity }) => `${node.name} is ${obstacle ? 'waiting' : activity}`)
    return [
      `no change for ${elapsed(due * SIGN_OF_LIFE_MS)}; ${someOf(busy) || `the operation ${phaseText(operation)}`}`,
    ]
  }
}

function phaseLines(before: OperationView | undefined, after: OperationView, { subject }: TurnWords): string[] {
  const { type, name, phase, cancelRequested, ended } = after
  const counts = ended || phase === 'Frozen' ? progressText(after) : ''
  return [
    before?.phase !== phase &&
      phase !== 'Pending' &&
      [`${subject ?? `${type} ${name}`} ${phaseText(after)}`, counts].filter(Boolean).join(', '),
    cancelRequested && before?.cancelRequested === false && 'cancel requested: it ends after the nodes in progress',
  ].filter((line) => line !== false)
}
