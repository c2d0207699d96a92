/**
 * Plans one reconcile of `kobe node retire`. A node's turn has these steps:
 *
 *   cordon all chosen nodes -> drain one -> its workloads are Ready elsewhere -> command, if there is one -> done
 *
 * With `--replace`, the chosen nodes are only tainted at first, and the next batch waits for a new node.
 */

import { hasReadyCondition } from '../../../api/node-facts.ts'
import type { BatchNode } from '../../../api/v1alpha1/managed-cluster.ts'
import { nodeOf } from '../../placement/future-nodes.ts'
import { pickBatch } from '../batches/pick-batch.ts'
import { BEFORE_REMOVAL, notEmptyProblem } from '../run/before-removal.ts'
import { cordonChosenNodes } from '../run/chosen-nodes.ts'
import type { Course } from '../run/course.ts'
import { RESTART } from '../run/node-step.ts'
import { planBatch } from '../run/plan-batch.ts'
import { IN_PLACE, type Procedure, planNext } from '../run/plan-next.ts'
import { fail } from '../state/outcome.ts'
import type { RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import type { NextStep } from '../state/step-view.ts'
import { withEarlyTrials } from './early-trials.ts'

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
  const empties = facts.profile.fate === 'Removed'
  if (facts.batch === undefined) return planNext(facts, empties ? EMPTYING : REPLACING)
  const step = planBatch(facts, facts.batch, RETIREMENT)
  return empties ? withEarlyTrials(facts, step) : step
}

/** Without a command, the last step only records that the node is empty, so it is shown as part of the drain. */
const shown = ({ profile }: RunFacts, next: NextStep): NextStep =>
  next.step === 'Changing' && profile.endedBy !== 'Command' ? { ...next, step: 'Draining' } : next

/** The user's command is run and watched as in `kobe node maintain`. */
const RETIREMENT: Course = {
  column: 'Retired',
  memberOf: (facts, entry) => (isRetired(facts, entry) ? undefined : facts.byName.get(entry.name)),
  before: [...RESTART.before, ...BEFORE_REMOVAL],
  commit: (facts, member, entry) => shown(facts, RESTART.commit(facts, member, entry)),
  after(facts, member, entry) {
    const next = isRetired(facts, entry) ? DONE : RESTART.after(facts, member, entry)
    return next && shown(facts, next)
  },
  cleanUp: (facts, member, entry) =>
    isRetired(facts, entry) ? shown(facts, DONE) : RESTART.cleanUp(facts, member, entry),
}

const DONE: NextStep = { step: 'Changing', done: true }

const isRetired = ({ observed }: RunFacts, { name }: BatchNode): boolean =>
  observed.retired?.some((one) => one.name === name) ?? false
