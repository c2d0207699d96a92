/**
 * Reads the heartbeat Leases of the nodes that an operation relies on, to notice a dead node before it turns NotReady.
 * The Leases are not watched, because every node renews its own every ten seconds.
 */

import { type CoordinationLease, LEASES, NODE_LEASE_NAMESPACE } from '../../api/builtin/coordination.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import {
  justLostNodes,
  needsReading,
  nextReading,
  reliedOnNodes,
} from '../../core/nodes/availability/proof/live-nodes.ts'
import type { LeaseReading, NodesObserved } from '../../core/nodes/model.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import { type RunFacts, runFacts } from '../../core/nodes/state/run-facts.ts'
import { note } from '../../core/nodes/state/step.ts'
import type { Note } from '../../core/plan.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import { isKubeError } from '../../kube/errors.ts'
import { mapConcurrently } from '../../kube/map-concurrently.ts'
import type { ClusterSession } from '../cluster/sessions.ts'

const PARALLEL_READS = 10

/** A Lease that does not exist, or that Kobe may not read, is asked for again after this time. */
const ABSENT_MS = 60_000

/**
 * How long the last Lease reading of a NotReady node is kept. Its Lease is not polled any more, but that reading tells
 * when its pods stopped serving.
 */
const KEPT_MS = 180_000

const readLease = (client: KubeClient, name: string): Promise<CoordinationLease> =>
  client.get(LEASES, { namespace: NODE_LEASE_NAMESPACE, name })

export class NodeLeases {
  readonly #clock: Clock
  readonly #readings = new Map<string, LeaseReading>()
  /** The time at which a node's Lease turned out to be missing or forbidden, by node name. */
  readonly #absentAt = new Map<string, number>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  async observe(observed: NodesObserved, session: ClusterSession | undefined): Promise<NodesObserved['leases']> {
    const lock = lockOf(observed.cluster)
    if (session === undefined || lock?.uid !== observed.operation.metadata.uid) return undefined
    const facts = runFacts({ ...observed, leases: this.#readings }, lock, this.#clock.now())
    const names = lock.outcome === undefined ? reliedOnNodes(facts) : []
    this.#forgetOthers(facts, new Set(names))
    const due = names.filter((name) => !this.#absentAt.has(name) && needsReading(this.#readings.get(name), facts.now))
    const undated = justLostNodes(facts).filter((name) => !this.#absentAt.has(name) && !this.#readings.has(name))
    await mapConcurrently([...due, ...undated], PARALLEL_READS, (name) =>
      this.#read(session.client, name, !due.includes(name)),
    )
    return new Map(this.#readings)
  }

  #forgetOthers({ byName, now }: RunFacts, reliedOn: ReadonlySet<string>): void {
    for (const [name, at] of this.#absentAt) if (now - at >= ABSENT_MS) this.#absentAt.delete(name)
    for (const [name, { readAt }] of this.#readings) {
      const isDown = byName.get(name)?.node?.ready === false
      if (!reliedOn.has(name) && (!isDown || now - readAt >= KEPT_MS)) this.#readings.delete(name)
    }
  }

  async #read(client: KubeClient, name: string, isAfterLoss: boolean): Promise<void> {
    let lease: CoordinationLease | undefined
    try {
      lease = await readLease(client, name)
    } catch (error) {
      if (!isKubeError(error)) throw error
      if (isKubeError(error, 'NotFound', 'Forbidden')) {
        this.#readings.delete(name)
        this.#absentAt.set(name, this.#clock.now())
        return
      }
    }
    this.#readings.set(name, { ...nextReading(this.#readings.get(name), lease, this.#clock.now()), isAfterLoss })
  }
}

/** Returns a note for the plan if Kobe may not read the Lease of this node. */
export async function missingLeaseRight(client: KubeClient, node: string | undefined): Promise<Note[]> {
  try {
    if (node !== undefined) await readLease(client, node)
    return []
  } catch (error) {
    if (!isKubeError(error)) throw error
    const message = `the operator lacks the permission to get leases in ${NODE_LEASE_NAMESPACE} (see the Role kobe-node-leases): a node that has lost power counts as live until it turns NotReady`
    return error.code === 'Forbidden' ? [note(NodeReason.NoData, message)] : []
  }
}
