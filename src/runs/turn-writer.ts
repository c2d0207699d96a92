/** Writes the outcome of each node's turn to that node, where it outlasts the run. */

import { NODES, type Node } from '../api/builtin/node.ts'
import { Annotation } from '../api/v1alpha1/labels.ts'
import type { NodeOperation } from '../api/v1alpha1/node-operation.ts'
import { NodeReason } from '../api/v1alpha1/node-reasons.ts'
import type { ClusterSession } from '../controllers/cluster/sessions.ts'
import { isRefusal } from '../controllers/cluster/write-node.ts'
import { recordAtNode } from '../controllers/node-operation/node-events.ts'
import { endedTurns } from '../core/maintain/end/account.ts'
import { type LastTurn, planLastTurns } from '../core/maintain/receipts/last-turn.ts'
import { receiptsAfter } from '../core/maintain/receipts/receipts.ts'
import type { CommandRecord, RunRecord } from '../core/maintain/record/record.ts'
import { turnsOf } from '../core/nodes/state/node-progress.ts'
import { momentOf } from '../core/nodes/state/run-facts.ts'
import { note } from '../core/nodes/state/step.ts'
import type { Clock } from '../kube/clock.ts'
import { isKubeError } from '../kube/errors.ts'

export interface TurnStore {
  record: RunRecord
  readonly remembered: Map<string, CommandRecord>
}

export class TurnWriter {
  readonly #store: TurnStore
  readonly #clock: Clock
  readonly #starts = new Map<string, number>()
  readonly #written = new Map<string, LastTurn>()
  #current: ReadonlySet<string> = new Set()
  /** What the last complete write was planned from. */
  #settled: { readonly record: RunRecord; readonly nodes: readonly Node[] } | undefined

  constructor(store: TurnStore, clock: Clock) {
    this.#store = store
    this.#clock = clock
  }

  /** Notes when the nodes in progress began. It has to be called at least once during each turn. */
  noteStarts(): void {
    const { batch } = this.#store.record.cluster?.operation ?? {}
    for (const { name, startedAt } of turnsOf(batch)) {
      const start = momentOf(startedAt ?? batch?.startedAt, 0)
      // The entry of a window's oldest node loses its own start, so only the first sight of a turn counts.
      if (!this.#current.has(name)) this.#starts.set(name, start)
    }
    this.#current = new Set(turnsOf(batch).map(({ name }) => name))
  }

  /** @throws KubeError if a write fails, unless the cluster refuses it */
  async write(session: ClusterSession, operation: NodeOperation, isOver: boolean): Promise<void> {
    const { record } = this.#store
    const nodes = session.nodes.snapshot()
    if (!isOver && record === this.#settled?.record && nodes === this.#settled.nodes) return
    const observed = { nodes, now: this.#clock.now() }
    const turns = {
      ...observed,
      starts: this.#starts,
      written: this.#written,
      ended: endedTurns(record, observed, isOver),
    }
    for (const [node, turn] of planLastTurns(record, observed.nodes, turns)) {
      const { name } = node.metadata
      if ((await annotate(session, node, turn, this.#store.record)) && turn.command)
        this.#store.remembered.set(name, turn.command)
      else this.#store.remembered.delete(name)
      this.#written.set(name, turn)
      if (turn.outcome !== 'Suspect') continue
      const message = `${name} is suspect, and should stay cordoned until it is repaired: ${turn.cause}`
      recordAtNode({ operation, session, isRun: true }, name, note(NodeReason.NodeSuspect, message, 'Warning'))
    }
    this.#settled = { record, nodes }
  }
}

/**
 * Returns false if the node is gone or the cluster refuses the annotation, in which case the run's record keeps the
 * entry. Only the UID is a precondition, because nothing else about the node has decided this write.
 */
async function annotate({ client }: ClusterSession, node: Node, turn: LastTurn, record: RunRecord): Promise<boolean> {
  const { name, uid } = node.metadata
  const annotations = {
    [Annotation.lastMaintenance]: JSON.stringify(turn),
    [Annotation.receipts]: JSON.stringify(receiptsAfter(node, turn, record)),
  }
  const body = { metadata: { uid, annotations } }
  try {
    await client.patch(NODES, { name }, { type: 'merge', body })
    return true
  } catch (error) {
    if (isRefusal(error) || isKubeError(error, 'NotFound', 'Conflict')) return false
    throw error
  }
}
