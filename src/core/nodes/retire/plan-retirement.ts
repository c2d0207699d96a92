/**
 * Plans one reconcile of `kobe node retire`. It has the batches and steps of `kobe node maintain`, up to the command:
 *
 *   cordon all chosen nodes -> drain one -> its workloads are Ready elsewhere -> command, if there is one -> done
 *
 * With `--replace`, the chosen nodes are only tainted at first, and the next batch waits for a new node.
 */

import { hasReadyCondition } from '../../../api/node-facts.ts'
import type { BatchNode } from '../../../api/v1alpha1/managed-cluster.ts'
import { nodeOf } from '../../placement/future-nodes.ts'
import { pickBatch } from '../batches/pick-batch.ts'
import { beforeRemoval, notEmptyProblem } from '../run/before-removal.ts'
import { cordonChosenNodes } from '../run/chosen-nodes.ts'
import { stepOf } from '../run/node-step.ts'
import { planBatch } from '../run/plan-batch.ts'
import { IN_PLACE, type Procedure, planNext } from '../run/plan-next.ts'
import { fail } from '../state/outcome.ts'
import type { RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import type { StepView } from '../state/step-view.ts'

/**
 * Returns the names of the retired nodes that are still Ready. If a current node of the cluster has the same name, it
 * is a replacement and does not count.
 */
const runningRetiredNodes = ({ observed: { retired = [], scheduling }, byName }: RunFacts): string[] =>
  retired.flatMap(({ name }) => {
    const node = scheduling && nodeOf(scheduling, name)
    return node !== undefined && hasReadyCondition(node) && !byName.has(name) ? name : []
  })

function beforeSuccess(facts: RunFacts): Step | undefined {
  const problem = notEmptyProblem(facts, runningRetiredNodes(facts))
  return problem && fail(facts, problem)
}

const EMPTYING: Procedure = {
  pick: pickBatch,
  start: (facts, pick) => cordonChosenNodes(facts) ?? IN_PLACE.start(facts, pick),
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
  const waiting = action?.kind === 'RebootMachine' && member && beforeRemoval(facts, entry, member)
  return waiting ? { entry, member, ...waiting } : { ...view, step: step === 'Changing' ? lastStep : step }
}
