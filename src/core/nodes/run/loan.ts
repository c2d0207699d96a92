/**
 * Borrows the trial pod from another node, if the next node has none. Only a drain moves a pod onto a changed node, so
 * an empty node would otherwise get a command that no pod has tested. The lender is a batch of its own:
 *
 *   cordon -> one pod is evicted -> its successor proves the change, fails, or lands elsewhere -> uncordon
 *
 * The lender keeps its other pods and its place in the load balancers, and gets no command.
 */

import { MAX_LOANS } from '../../../api/v1alpha1/proof-status.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { awaitsProof, lacksProof, pendingTrial, proofProblem } from '../availability/proof/proof.ts'
import { foreseenTrial, trialPodOf } from '../availability/proof/trial-pod.ts'
import { provingNodes } from '../availability/proof/untried.ts'
import type { BatchSelection } from '../batches/pick-batch.ts'
import { preflight } from '../batches/preflight.ts'
import { leavesOut } from '../limits/left-out.ts'
import type { ClusterNode } from '../model.ts'
import { releaseNode } from '../state/action.ts'
import { isDue, isNotChosen, lendsPod } from '../state/command.ts'
import { isHeld } from '../state/node-progress.ts'
import { named } from '../state/problem.ts'
import { isSchedulableWorker, isServing, podsOn, type RunFacts } from '../state/run-facts.ts'
import { type NextStep, skipStep } from '../state/step-view.ts'
import type { Course, Stage } from './course.ts'
import { drainStep, reasonToStayUp } from './drain-step.ts'
import { takeNode } from './node-step.ts'

/** The most nodes whose pods are examined for a loan. The search runs before each node until the change is proven. */
const MAX_ASKED_NODES = 50

const mayLend = (facts: RunFacts, member: ClusterNode): boolean =>
  lendsPod(member) !== undefined &&
  isSchedulableWorker(member) &&
  isServing(member) &&
  awaitsProof(facts, member) &&
  !provingNodes(facts).has(member.name) &&
  !facts.lock.lenders?.includes(member.name) &&
  !member.workload?.longJobs.length &&
  podsOn(facts, member.name).some(needsNewPlace) &&
  leavesOut(facts, member) === undefined

/** The pods of a due node have to move anyway, and the user expects least that the run touches a node which it has not chosen. */
const reluctance = (member: ClusterNode): number => (isDue(member) ? 0 : 1 + Number(isNotChosen(member)))

/** Returns a node whose pod can move without an outage, or else one whose outage is due or has been asked for. */
function findLender(facts: RunFacts, members: readonly ClusterNode[]): ClusterNode | undefined {
  let lastResort: ClusterNode | undefined
  const willing = members.toSorted((a, b) => reluctance(a) - reluctance(b)).values()
  for (const member of willing.filter((one) => mayLend(facts, one)).take(MAX_ASKED_NODES)) {
    const trial = foreseenTrial(facts, member)
    if (trial?.isOutage === false) return member
    if (trial && (isDue(member) || lendsPod(member) === 'UntilProven')) lastResort ??= member
  }
  return lastResort
}

function loanFrom(facts: RunFacts, members: readonly ClusterNode[], message: string): BatchSelection | undefined {
  const lender = (facts.lock.lenders?.length ?? 0) < MAX_LOANS ? findLender(facts, members) : undefined
  const group = facts.spec.nodeGroups.find(({ name }) => name === lender?.group)
  return lender && group && { group, members: [lender], message, isLoan: true }
}

/** Returns the loan that has to come before these nodes, if they would get an unproven command without moving a pod. */
export function loanBefore(facts: RunFacts, { members, isLoan }: BatchSelection): BatchSelection | undefined {
  if (isLoan || !members.some(isDue) || !lacksProof(facts) || proofProblem(facts) !== undefined) return undefined
  const waiting = members.filter((member) => isServing(member) && awaitsProof(facts, member))
  if (waiting.length === 0 || waiting.some((member) => foreseenTrial(facts, member))) return undefined
  const message = `it only lends a pod to test the change, because ${named(waiting)} can move none`
  return loanFrom(facts, facts.observed.members, message)
}

/** Returns the loan that follows the last node, if a later wave waits for a proof. */
export function finalLoan(facts: RunFacts): BatchSelection | undefined {
  if (facts.lock.changed === undefined || !lacksProof(facts)) return undefined
  const members = facts.observed.members.filter((member) => lendsPod(member) === 'UntilProven')
  return loanFrom(facts, members, 'it only lends a pod to test the change, because a later wave needs a proof')
}

/** Returns the nodes that the batch is going to change, which a lender is not. */
export const changedBy = ({ members, isLoan }: BatchSelection): readonly ClusterNode[] => (isLoan ? [] : members)

const END: NextStep = skipStep('it has only lent a pod for the trial')

/** Ends the loan unless its pod has yet to move. A drain that went on after that pod would empty the lender. */
const awaitTrial: Stage = (facts) => {
  const trial = lacksProof(facts) ? trialPodOf(facts) : undefined
  if (trial === undefined) return END
  if (pendingTrial(facts, trial) !== undefined) return undefined
  const problem = reasonToStayUp(facts)
  return problem ? { step: 'Draining', waits: problem.message, forPods: true } : END
}

export const LOAN: Course = {
  column: 'Returns',
  before: [awaitTrial, (_facts, { node }, entry) => node && takeNode(entry, node, []), drainStep],
  commit: () => END,
  after: () => undefined,
  cleanUp: (_facts, member) => ({
    step: 'Skipped',
    ...(member?.node && isHeld(member.node) ? { action: releaseNode(member.node) } : { settled: true }),
  }),
  // The lender does not go down, so its other pods need no room.
  pauses: (facts) => preflight(facts, []),
}
