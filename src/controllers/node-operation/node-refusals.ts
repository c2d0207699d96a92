/** Remembers which writes to Nodes the API server has refused, so that the planner can report them and give them up. */

import type { RefusedWrite } from '../../core/nodes/model.ts'
import type { NodeAction } from '../../core/nodes/state/action.ts'
import { truncate } from '../../core/nodes/state/step-view.ts'
import type { Clock } from '../../kube/clock.ts'
import type { Log } from '../../kube/log.ts'
import { isRefusal } from '../cluster/write-node.ts'

const RETRY_MS = 5_000

/** How long a refused write is remembered. A write that is still wanted would have been retried, and refused again, within this time. */
const MAX_AGE_MS = 120_000

const keyOf = (action: NodeAction): string => ('node' in action ? `${action.kind} ${action.node}` : '')

export class NodeRefusals {
  readonly #clock: Clock
  readonly #log: Log
  readonly #refusals = new Map<string, RefusedWrite>()

  constructor({ clock, log }: { readonly clock: Clock; readonly log: Log }) {
    this.#clock = clock
    this.#log = log
  }

  list(): RefusedWrite[] {
    for (const [key, { lastAt }] of this.#refusals)
      if (this.#clock.now() - lastAt > MAX_AGE_MS) this.#refusals.delete(key)
    return [...this.#refusals.values()]
  }

  /** Returns the time until the action may be sent again. */
  waitMs(action: NodeAction): number {
    const refusal = this.#refusals.get(keyOf(action))
    return refusal === undefined ? 0 : Math.max(0, refusal.lastAt + RETRY_MS - this.#clock.now())
  }

  /**
   * Sends a write to a Node. If RBAC or admission refuses it, the refusal is recorded instead of thrown.
   * @throws KubeError if the write fails for another reason
   */
  async send(action: Extract<NodeAction, { node: string }>, write: () => Promise<void>): Promise<void> {
    try {
      await write()
      this.#refusals.delete(keyOf(action))
    } catch (err) {
      if (!isRefusal(err)) throw err
      const { kind, node } = action
      const lastAt = this.#clock.now()
      const since = this.#refusals.get(keyOf(action))?.since ?? lastAt
      if (since === lastAt) this.#log.warn({ Node: node, err }, 'a write to a Node was refused; retrying')
      this.#refusals.set(keyOf(action), {
        kind,
        node,
        since,
        lastAt,
        message: truncate(err.details.message ?? err.message),
      })
    }
  }
}
