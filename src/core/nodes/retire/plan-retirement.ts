/**
 * Plans one reconcile of `kobe node retire`. It has the batches and steps of `kobe node maintain`, up to the command:
 *
 *   cordon all chosen nodes -> drain one -> its workloads are Ready elsewhere -> command, if there is one -> done
 *
 * With `--replace`, the chosen nodes are only tainted at first, and the next batch waits for a new node.
 */

import type { BatchNode } from '../../../api/v1alpha1/managed-cluster.ts'
import { awaitJobs } from '../availability/long-jobs.ts'
import { hasPodsWaitingForBatch } from '../availability/proof/proof.ts'
import { strandedProblem } from '../availability/recovery.ts'
import { pickBatch } from '../batches/pick-batch.ts'
import { cordonChosenNodes } from '../run/chosen-nodes.ts'
import { timedOut } from '../run/drain-step.ts'
import { stepOf } from '../run/node-step.ts'
import { planBatch } from '../run/plan-batch.ts'
import { claim, IN_PLACE, type Procedure, planNext } from '../run/plan-next.ts'
import { fail } from '../state/outcome.ts'
import { batchDeadline, isServing, type RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import { failStep, type NextStep, type StepView } from '../state/step-view.ts'
import { notEmptyProblem, runningRetiredNodes, startingSuccessors, strandedDaemons } from './dependents.ts'

function beforeSuccess(facts: RunFacts): Step | undefined {
  const problem = notEmptyProblem(facts, runningRetiredNodes(facts))
  return problem && fail(facts, problem)
}

const EMPTYING: Procedure = {
  pick: pickBatch,
  start: (facts, pick) => cordonChosenNodes(facts) ?? awaitJobs(facts, pick) ?? claim(facts, pick),
  beforeSuccess,
}

const REPLACING: Procedure = { ...IN_PLACE, beforeSuccess }

export function planRetirement(facts: RunFacts): Step {
  if (facts.batch !== undefined) return planBatch(facts, facts.batch, retirementStepOf)
  return planNext(facts, facts.profile.fate === 'Removed' ? EMPTYING : REPLACING)
}

function retirementStepOf(facts: RunFacts, entry: BatchNode): StepView {
  const lastStep = facts.profile.endedBy === 'Command' ? 'Changing' : 'Draining'
  if (facts.observed.retired?.some(({ name }) => name === entry.name))
    return { entry, member: undefined, step: lastStep, done: true }
  const view = stepOf(facts, entry)
  const { member, action, step } = view
  // Only a node that is in service waits for its pods to be Ready elsewhere. The pods of a node that is down may be
  // unable to move until its Node is deleted.
  const waiting = action?.kind === 'RebootMachine' && member && isServing(member) && awaitDependents(facts, entry)
  return waiting ? { entry, member, ...waiting } : { ...view, step: step === 'Changing' ? lastStep : step }
}

/**
 * Returns a step that waits until nothing depends on the drained node, or undefined once it may be removed for good.
 * The step fails if pods have come back to the node. It does not wait at all if some pods only fit on the node's
 * replacement, because they cannot become Ready before the node is gone.
 */
function awaitDependents(facts: RunFacts, { name }: BatchNode): NextStep | undefined {
  const returned = notEmptyProblem(facts, [name])
  if (returned !== undefined) return failStep(returned.reason, returned.message)
  if (hasPodsWaitingForBatch(facts)) return undefined
  const problem = strandedProblem(facts) ?? startingSuccessors(facts) ?? strandedDaemons(facts)
  if (problem === undefined) return undefined
  if (facts.now >= batchDeadline(facts)) return timedOut(facts, problem)
  return { step: 'Draining', beforeStop: true, waits: problem.message, forPods: true }
}
