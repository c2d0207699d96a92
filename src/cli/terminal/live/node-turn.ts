/** One node's way through an operation, as a viewer sees it. */

import { plural } from '../../../base/plural.ts'
import { elapsed } from '../../../base/short-duration.ts'
import { ACTIVITIES, describeStages, obstacleOf } from '../../../client/node-steps.ts'
import type { OperationNodeView, OperationView } from './operation-view.ts'
import { holdKind, isInFlight } from './operation-view.ts'

/** What the server's status does not say. */
export interface TurnWords {
  /** Adds the internal step and the reason. */
  readonly isWide: boolean
  /** The program that `kobe node maintain` runs for each node. */
  readonly command?: string | undefined
  /** Such as `rebooted`, for a node that is done. */
  readonly remarkOn?: ((node: string) => string | undefined) | undefined
}

/** Every healthy step waits for a moment, so a shorter wait is not worth a line. */
export const BRIEF_MS = 3_000

export class NodeTurn {
  /** Such as `[2/5] worker-2`, with the space that follows it. */
  readonly label: string
  node: OperationNodeView
  readonly #words: TurnWords
  readonly #steps: { step: OperationNodeView['step']; durationMs: number }[] = []
  #seenAt: number
  #mostPods = 0
  #obstacleSince: number

  constructor(node: OperationNodeView, place: string, words: TurnWords, now: number) {
    this.label = `${place}${node.name}  `
    this.node = node
    this.#words = words
    // A viewer who attaches late only knows when the current step began. The server's clock may be ahead.
    this.#seenAt = Math.min(Date.parse(node.since) || now, now)
    this.#obstacleSince = this.#seenAt
    this.see(node, now)
  }

  see(node: OperationNodeView, now: number): void {
    const { step } = this.node
    const last = this.#steps.at(-1)
    if (last?.step === step) last.durationMs += now - this.#seenAt
    else this.#steps.push({ step, durationMs: now - this.#seenAt })
    if (step !== node.step || !obstacleOf(this.node) || this.node.cause?.reason !== node.cause?.reason)
      this.#obstacleSince = now
    this.#mostPods = Math.max(this.#mostPods, node.podsLeft ?? 0)
    this.#seenAt = now
    this.node = node
  }

  get tookMs(): number {
    return this.#steps.reduce((sum, { durationMs }) => sum + durationMs, 0)
  }

  get activity(): string {
    const { step } = this.node
    const { command, isWide } = this.#words
    const words = step === 'Changing' && command ? `running ${command}` : (ACTIVITIES[step] ?? step)
    return isWide ? `${words} (${step})` : words
  }

  /** What it has been waiting for, for more than a moment. */
  get obstacle(): string | undefined {
    const isCommand = this.node.step === 'Changing' && this.#words.command
    return isCommand || this.#seenAt - this.#obstacleSince < BRIEF_MS ? undefined : obstacleOf(this.node)
  }

  /** The operation's own hold or failure is left out, because another line has it. */
  describe(operation: OperationView): string {
    const { step, podsLeft, cause, waitingFor } = this.node
    if (!isInFlight(this.node)) {
      const isExplained = step === 'Failed' && (operation.phase === 'Failed' || cause?.reason === operation.reason)
      return isExplained || !waitingFor ? this.activity : `${this.activity}: ${waitingFor}`
    }
    const { obstacle } = this
    if (obstacle && holdKind(operation) && !cause) return 'waiting'
    if (obstacle) return `waiting: ${obstacle}${this.#codes()}`
    return podsLeft ? `${this.activity}: ${this.#podsLeft(podsLeft)}` : this.activity
  }

  describeEnd(): string {
    const { command, remarkOn } = this.#words
    const stages = describeStages(this.#steps, { Drain: 'drain', Change: command ? 'command' : 'change' })
    return [`done in ${elapsed(this.tookMs)}${stages && ` (${stages})`}`, remarkOn?.(this.node.name)]
      .filter(Boolean)
      .join(', ')
  }

  #codes(): string {
    return this.#words.isWide ? ` (${[this.node.step, this.node.cause?.reason].filter(Boolean).join(', ')})` : ''
  }

  /** A pod that takes long to stop is named. */
  #podsLeft(count: number): string {
    const left = count === this.#mostPods ? plural(count, 'pod') : `${count} of ${this.#mostPods} pods`
    const isSlow = (this.#steps.at(-1)?.durationMs ?? 0) >= SLOW_DRAIN_MS && this.node.cause?.message
    return isSlow ? `${left} left; ${this.node.cause?.message}` : `${left} left`
  }
}

const SLOW_DRAIN_MS = 30_000
