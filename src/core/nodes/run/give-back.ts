/** Decides when a batch returns a node to service unchanged, although nothing is wrong with that node. */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { heldProblem } from '../availability/blocking-pods.ts'
import { keptProblem } from '../availability/index.ts'
import { jobsProblem } from '../availability/long-jobs.ts'
import { reasonToGiveBack } from '../availability/proof/live-nodes.ts'
import { nodesToDrain } from '../availability/workloads.ts'
import { undrainableNodes } from '../batches/blocked-nodes.ts'
import { workOf } from '../batches/pick-batch.ts'
import { isRepeat } from '../batches/signals.ts'
import { dataAtRisk } from '../limits/local-data.ts'
import type { ClusterNode } from '../model.ts'
import { neverWentDown } from '../state/node-progress.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { type StepView, truncate } from '../state/step-view.ts'
import { subjectOfDoubt } from './suspicion.ts'

/**
 * Skips a node that has not gone down yet, once another node is suspected of being broken by the change. The skipped
 * node is not at fault, so it does not fail even if its deadline has passed.
 */
export function givenBack(facts: RunFacts, { entry, member, beforeStop, change }: StepView): StepView | undefined {
  const { suspicion } = facts.lock
  if (suspicion === undefined) return undefined
  const isOnlyDrained =
    member !== undefined && entry.stopRequestedAt === undefined && neverWentDown(facts, entry, member)
  if (!beforeStop && !(change !== undefined && isOnlyDrained)) return undefined
  const skipped = truncate(
    `it returns to service unchanged, because ${subjectOfDoubt(facts, suspicion.nodes)} is in doubt`,
  )
  return { entry, member, step: 'Skipped', change: { skipped } }
}

/**
 * Withdraws a node from the batch if Pending pods need it during a pause, if a long job or the only copy of a volume has
 * appeared on it, or if its drain is blocked and other nodes can go first. It is uncordoned like a skipped node, but a
 * later batch may take it again.
 */
export function withdrawn(facts: RunFacts, { entry, member, beforeStop }: StepView): StepView | undefined {
  const cause = beforeStop && entry.stopRequestedAt === undefined ? whyToWithdraw(facts, member) : undefined
  if (cause === undefined || isRepeat(facts, member ? [member] : [])) return undefined
  const skipped = truncate(`it returns to service for now, because ${cause}`)
  return { entry, member, step: 'Skipped', change: { skipped, withdrawn: true } }
}

function whyToWithdraw(facts: RunFacts, member: ClusterNode | undefined): string | undefined {
  const cause = reasonToGiveBack(facts)
  if (cause !== undefined) return `pods wait for it and ${cause}`
  const problem = member && (dataAtRisk(facts.observed, [member]) ?? jobsProblem(facts, [member]))
  if (problem !== undefined) return problem.message
  return member && isBlockedBeforeOthers(facts, member)
    ? 'its drain is blocked, and other nodes can go first'
    : undefined
}

const isBlocked = (facts: RunFacts, member: ClusterNode): boolean =>
  keptProblem(facts, member)?.reason === NodeReason.PodMustStay && heldProblem(facts, [member]) !== undefined

/**
 * Returns true if a pod that must not be evicted blocks the node's drain, while another node of its group could be
 * drained. The pod may have become a blocker only after the batch started. `heldProblem` has to report the node too, so
 * that the next batch does not simply take it again.
 *
 * It is also true if an earlier node of the batch is blocked as well. Each of them may keep a member of a database until
 * the other node is back, so one has to give way.
 */
function isBlockedBeforeOthers(facts: RunFacts, member: ClusterNode): boolean {
  if (!isBlocked(facts, member)) return false
  if (nodesToDrain(facts).find((one) => isBlocked(facts, one)) !== member) return true
  const undrainable = undrainableNodes(facts)
  const candidates = workOf(facts).queue.flatMap((stage) => (stage.group.name === member.group ? stage.candidates : []))
  return candidates.some(({ name }) => !facts.entries.has(name) && !undrainable.has(name))
}
