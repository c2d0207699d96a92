/** Tells which of the nodes that an operation still has to change can be drained. */

import type { Outcome } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { undrainableNodes } from '../batches/blocked-nodes.ts'
import { pickBatch, queuedNodes, workOf } from '../batches/pick-batch.ts'
import { named } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { isSuspect } from '../state/suspect.ts'

/** Returns true if a node outside the batch could be drained. If `group` is given, only its nodes count. */
export function couldOthersGo(facts: RunFacts, group?: string): boolean {
  const undrainable = undrainableNodes(facts)
  return workOf(facts)
    .queue.filter((stage) => group === undefined || stage.group.name === group)
    .some(({ candidates }) => candidates.some(({ name }) => !facts.entries.has(name) && !undrainable.has(name)))
}

/** The most nodes whose cause is given. In a large cluster, the causes would otherwise fill the whole message. */
const MAX_EXPLAINED = 5

/** Names the further nodes that a failed operation could not have drained either, so that one repair can cover them all. */
export function alsoBlocked(facts: RunFacts, { phase, reason }: Outcome): string[] {
  if (phase !== 'Failed') return []
  const undrainable = undrainableNodes(facts)
  const work = workOf(facts)
  // The nodes of the batch that could not begin are left out, because the failure's own message names them.
  const refused = reason === NodeReason.PodMustStay && !facts.batch ? pickBatch(facts, work)?.members : undefined
  // Suspect nodes are left out, because they have been drained already. If a pod without a controller seems to block
  // such a node, it usually belongs to the health check that blamed the node.
  const blocked = queuedNodes(work)
    .filter((one) => !isSuspect(one))
    .filter((one) => undrainable.has(one.name) && !facts.entries.has(one.name) && !refused?.includes(one))
  const explained = blocked.slice(0, MAX_EXPLAINED).map(({ name }) => `${name}: ${undrainable.get(name)}`)
  return blocked.length > MAX_EXPLAINED ? [...explained, `also ${named(blocked.slice(MAX_EXPLAINED))}`] : explained
}
