/**
 * Plans one reconcile of an upgrade. An upgrade is a rollout over the nodes that are behind the target version, with
 * additional checks between batches.
 */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { workOf } from '../batches/pick-batch.ts'
import { clusterProblem } from '../limits/health.ts'
import { planBatch } from '../run/plan-batch.ts'
import { healthyLeftovers, planNext } from '../run/plan-next.ts'
import { wait } from '../run/wait.ts'
import { isCancelled } from '../state/cancellation.ts'
import { fail } from '../state/outcome.ts'
import { named } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { differs } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import { isSuspect } from '../state/suspect.ts'
import { UPGRADE } from './upgrade-step.ts'

export function planUpgrade(facts: RunFacts): Step {
  if (facts.batch !== undefined) return planBatch(facts, facts.batch, UPGRADE)
  if (isCancelled(facts.observed) || healthyLeftovers(facts).length > 0) return planNext(facts)
  const { queue, leftOut } = workOf(facts)
  const control = leftOut.find(({ name }) => facts.byName.get(name)?.type === 'control')
  if (control !== undefined) {
    const message = `control node ${control.name} cannot be upgraded, and no kubelet may be newer than its API server`
    return fail(facts, { reason: NodeReason.VersionSkew, message })
  }
  const suspects = facts.observed.members.filter((member) => isSuspect(member) && !differs(facts, member))
  if (suspects.length > 0) {
    const message = `an earlier attempt has probably broken ${named(suspects)}, which this upgrade would not change again: repair that, run \`kubectl uncordon\`, and repeat the upgrade`
    return fail(facts, { reason: NodeReason.NodeSuspect, message })
  }
  // The cluster's health is checked before the upgrade ends, because a node at the target version counts as done only if it is Ready.
  const problem = queue.length === 0 ? clusterProblem(facts.observed) : undefined
  return problem === undefined ? planNext(facts) : wait(facts, [problem])
}
