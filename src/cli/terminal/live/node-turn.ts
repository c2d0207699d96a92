/** Tracks one node's progress through an operation, with the time that each step took, and describes it for the live view. */

import { plural } from '../../../base/plural.ts'
import { elapsed } from '../../../base/short-duration.ts'
import { ACTIVITIES, describeStages, obstacleOf } from '../../../wording/node-steps.ts'
import type { OperationNodeView, OperationView } from './operation-view.ts'
import { isInFlight } from './operation-view.ts'

/** The settings for describing a node's progress that do not come from the server's status. */
export interface TurnWords {
  /** True with `-o wide`, which adds the internal step name and the reason code. */
  readonly isWide: boolean
  /** The name of the program that `kobe node maintain` runs for each node. */
  readonly command?: string | undefined
  /** What to call the operation instead of its type and name, if it is only one part of the user's command. */
  readonly subject?: string | undefined
  /** Returns a remark to append to a finished node's line, such as `rebooted`. */
  readonly remarkOn?: ((node: string) => string | undefined) | undefined
}

/** Waits that are shorter than this are not shown, because every step waits for a moment even when all is well. */
export const BRIEF_MS = 3_000

export class NodeTurn {
  /** The prefix of the node's lines, such as `[2/5] worker-2`, including the spaces after it. */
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
    // Timing starts when the current step began, which is all that is known if the user starts watching late. It is
    // capped at `now`, because the server's clock may be ahead.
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

  /** What the node is waiting for. It is undefined until the node has waited for `BRIEF_MS`, and while the user's command runs. */
  get obstacle(): string | undefined {
    const isCommand = this.node.step === 'Changing' && this.#words.command
    return isCommand || this.#seenAt - this.#obstacleSince < BRIEF_MS ? undefined : obstacleOf(this.node)
  }

  /**
   * Describes what the node is doing or waiting for. A wait or failure that applies to the whole operation is not
   * explained here, because the operation's own line does that.
   */
  describe(operation: OperationView): string {
    const { step, podsLeft, cause, waitingFor } = this.node
    if (!isInFlight(this.node)) {
      const isExplained = step === 'Failed' && (operation.phase === 'Failed' || cause?.reason === operation.reason)
      return isExplained || !waitingFor ? this.activity : `${this.activity}: ${waitingFor}`
    }
    const { obstacle } = this
    if (obstacle && operation.hold && !cause) return 'waiting'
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

  /** Says how many pods a drain has left. If the drain is slow, the server's message is added, which names the pod that it waits for. */
  #podsLeft(count: number): string {
    const left = count === this.#mostPods ? plural(count, 'pod') : `${count} of ${this.#mostPods} pods`
    const isSlow = (this.#steps.at(-1)?.durationMs ?? 0) >= SLOW_DRAIN_MS && this.node.cause?.message
    return isSlow ? `${left} left; ${this.node.cause?.message}` : `${left} left`
  }
}

const SLOW_DRAIN_MS = 30_000
