/** Turns the updates of an operation into lines: one for each real change, and a sign of life in a long wait. */

import { causeKey } from '../../../api/causes.ts'
import { elapsed } from '../../../base/short-duration.ts'
import { someOf } from '../../../base/some-of.ts'
import { ACTIVITIES } from '../../../client/node-steps.ts'
import type { Tone } from './line.ts'
import { BRIEF_MS, NodeTurn, type TurnWords } from './node-turn.ts'
import type { OperationNodeView, OperationView } from './operation-view.ts'
import { holdKind, isInFlight, leftText, phaseText, progressText, shownNodes } from './operation-view.ts'

export interface Entry {
  readonly label: string
  readonly text: string
  /** Set for the lines that stay on a terminal too. It draws everything else in place. */
  readonly tone?: Tone
}

/** What was last printed about a node or a hold. */
interface Told {
  /** A change of this is printed at once. */
  readonly key: string
  readonly text: string
  readonly at: number
}

/** Other words for the same cause, such as a new count, are printed at most this often. */
const REPEAT_MS = 15_000
const SIGN_OF_LIFE_MS = 60_000

export class Checklist {
  readonly #words: TurnWords
  readonly #turns = new Map<string, NodeTurn>()
  /** Nodes that the status no longer lists, and does not count as done yet. */
  readonly #gone = new Map<string, NodeTurn>()
  readonly #places = new Map<string, number>()
  readonly #told = new WeakMap<object, Told>()
  /** How many nodes of the operation's count have had their line. */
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

  /** Returns the lines for an update. Call it also while nothing changes, because some lines are due later. */
  push(operation: OperationView, now: number): Entry[] {
    const about = (text: string): Entry => ({
      label: '',
      text: `${operation.cluster}: ${text}`,
      ...(operation.phase === 'Succeeded' && { tone: 'good' }),
    })
    const own = [...phaseLines(this.#last, operation), ...this.#holdLines(operation, now)].map(about)
    const done = this.#doneLines(operation, now)
    const left = done.length > 0 && leftText(operation, now)
    const nodes = [
      ...done,
      ...(left ? [about(left)] : []),
      ...shownNodes(operation).flatMap((node) => this.#nodeLines(operation, node, now)),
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
    const kind = holdKind(operation)
    const key = `${kind} ${operation.reason}`
    if (this.#hold?.key !== key) this.#hold = { key, since: now }
    if (kind === undefined || (kind === 'Waiting' && now - this.#hold.since < BRIEF_MS)) return []
    const text = operation.message ?? ''
    return this.#isDue(this.#hold, { key, text, at: now }) ? [text] : []
  }

  #nodeLines(operation: OperationView, node: OperationNodeView, now: number): Entry[] {
    // The server's clock may differ, so its time counts only for a node that began before the viewer came.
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
    // The result of the operation says why a node has failed, and lists those that were left out.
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

  /** A node that is done may be listed again, as a suspect. */
  #placeOf({ name }: OperationNodeView, { progress }: OperationView): string {
    const place = this.#places.get(name) ?? this.#counted + this.#turns.size + this.#gone.size + 1
    this.#places.set(name, place)
    return progress === undefined || place > progress.total ? '' : `[${place}/${progress.total}] `
  }

  /** A node that leaves the list is done once the count says so, because a rotation that freezes also drops the nodes that it gives back. */
  #doneLines(operation: OperationView, now: number): Entry[] {
    const { phase, progress: { done = 0 } = {} } = operation
    const shown = new Set(shownNodes(operation).map(({ name }) => name))
    for (const turn of this.turns.filter(({ node }) => !shown.has(node.name) && isInFlight(node))) {
      turn.see(turn.node, now)
      this.#turns.delete(turn.node.name)
      this.#gone.set(turn.node.name, turn)
    }
    const gone = [...this.#gone.values()].filter(({ node }) => !shown.has(node.name))
    // A resumed run gets its first count late, and that includes the nodes of its earlier parts.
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

  /** A node that is deleted in its turn leaves the total, and is never counted as done. */
  #wereDeleted({ phase, progress }: OperationView, unlisted: number): boolean {
    if (progress === undefined || (phase !== 'Running' && phase !== 'Succeeded')) return false
    const uncounted = this.#counted + unlisted - progress.done
    return uncounted > 0 && uncounted <= (this.#last?.progress?.total ?? 0) - progress.total
  }

  /** If other nodes have finished in the same update, the counts do not show which ones were deleted. */
  #deletedLines(turns: readonly NodeTurn[], done: number): Entry[] {
    const text = done > this.#counted ? 'is done or was deleted' : 'was deleted before it was done'
    for (const { node } of turns) this.#gone.delete(node.name)
    this.#counted = done
    return turns.map(({ label }) => ({ label, text, tone: 'busy' }))
  }

  #signOfLife(operation: OperationView, now: number): string[] {
    const due = Math.floor((now - this.#changedAt) / SIGN_OF_LIFE_MS)
    // After five minutes, one line in five minutes still keeps a CI system from ending the job.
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

function phaseLines(before: OperationView | undefined, after: OperationView): string[] {
  const { type, name, phase, cancelRequested, ended } = after
  const counts = ended || phase === 'Frozen' ? progressText(after) : ''
  return [
    before?.phase !== phase &&
      phase !== 'Pending' &&
      [`${type} ${name} ${phaseText(after)}`, counts].filter(Boolean).join(', '),
    cancelRequested && before?.cancelRequested === false && 'cancel requested: it ends after the nodes in progress',
  ].filter((line) => line !== false)
}
