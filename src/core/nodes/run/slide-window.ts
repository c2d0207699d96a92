/** Lets the next nodes join a running batch that is a window. They pass the same checks as the first nodes of a batch. */

import { MAX_BATCH } from '../../../api/v1alpha1/batch-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../base/memoize.ts'
import { heldProblem } from '../availability/blocking-pods.ts'
import { closedBudgetProblem } from '../availability/closed-budgets.ts'
import { automaticProblem, damageProblem } from '../availability/records/damage.ts'
import { type BatchSelection, pickBatch, placesIn, queuedNodes, workOf } from '../batches/pick-batch.ts'
import { preflight } from '../batches/preflight.ts'
import type { Stage } from '../batches/stages.ts'
import { hasFinishedNode, needsBatches, nodesInTurn, placeHolders, whyWindowIsClosed } from '../batches/window.ts'
import type { ClusterNode } from '../model.ts'
import { markOldNodes, taintWaitingNodes } from '../neighbours/node-labels.ts'
import { deferred } from '../schedule/gate.ts'
import type { NodeAction } from '../state/action.ts'
import { isCancelled } from '../state/cancellation.ts'
import { resultOfCheck, serviceChecks } from '../state/checks.ts'
import { owedHooks } from '../state/hooks.ts'
import { isAutomatic } from '../state/operation.ts'
import { named, type Problem } from '../state/problem.ts'
import { momentOf, type RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import { hooksAfterTurns } from './hook-steps.ts'
import { claim, fatalProblem, readmitCheckedNodes } from './plan-next.ts'
import type { Pass } from './store-batch.ts'
import { freezesOf } from './wait.ts'

/** Returns true if every service check has a result from after the last node's return. */
function hasFreshChecks(facts: RunFacts): boolean {
  const since = momentOf(facts.lock.finished?.at(-1)?.finishedAt, 0)
  return serviceChecks(facts).every((check) => (resultOfCheck(facts, check).streak?.to ?? 0) >= since)
}

function takesNodes({ facts, batch, pause }: Pass): boolean {
  // The limit bounds the entries, and the Jobs of hooks that are read with them.
  if (batch.window === undefined || batch.window.joined >= MAX_BATCH / 2 || pause.length > 0) return false
  if (isCancelled(facts.observed) || freezesOf(facts).length + owedHooks(facts).length > 0) return false
  if (hooksAfterTurns(facts).some(({ next }) => next && 'failure' in next)) return false
  return (fatalProblem(facts) ?? deferred(facts)) === undefined && hasFreshChecks(facts)
}

function mayBegin({ facts, batch, course, views }: Pass, members: readonly ClusterNode[]): boolean {
  const damage = isAutomatic(facts.observed.operation)
    ? automaticProblem(facts, members)
    : damageProblem(facts, members)
  if ((damage ?? heldProblem(facts, members) ?? closedBudgetProblem(facts, members)) !== undefined) return false
  const inProgress = views.filter(({ settled }) => !settled)
  const problems =
    course.pauses?.(facts, batch, inProgress) ??
    preflight(facts, [...inProgress.flatMap(({ member }) => member ?? []), ...members])
  return problems.length === 0 && !needsBatches(facts, members)
}

/** Returns the nodes that have yet to begin, or nothing if no place is free for them. */
const queueForFreePlaces = memoize((facts: RunFacts): Stage[] => {
  const queue = workOf(facts)
    .queue.map((stage) => ({ ...stage, candidates: stage.candidates.filter(({ name }) => !facts.entries.has(name)) }))
    .filter(({ candidates }) => candidates.length > 0)
  if (queue[0] === undefined) return []
  const places = placesIn(facts, queue[0])
  return nodesInTurn(facts).length >= places || placeHolders(facts).size >= places ? [] : queue
})

/** Returns why a free place stays empty, once the nodes in progress can do nothing more about that. */
export function idlePlaces({ facts, batch, views }: Pass): Problem | undefined {
  const isWindingUp =
    batch.window && hasFinishedNode(facts) && views.every(({ beforeStop, entry }) => !beforeStop && !entry.failed)
  if (!isWindingUp || isCancelled(facts.observed) || queueForFreePlaces(facts).length === 0) return undefined
  const cause = freezesOf(facts).length > 0 ? 'the cluster is frozen' : whyWindowIsClosed(facts)
  const message = `no further node begins beside ${named(batch.nodes)}, because ${cause}`
  return cause === undefined ? undefined : { reason: NodeReason.BatchClaimed, message }
}

function nextNodes(pass: Pass): BatchSelection | undefined {
  const { facts, batch } = pass
  const queue = queueForFreePlaces(facts)
  if (queue.length === 0 || whyWindowIsClosed(facts) !== undefined) return undefined
  const pick = pickBatch(facts, { queue, leftOut: [] })
  if (pick?.group.name !== batch.group || pick.rank !== batch.window?.rank) return undefined
  const members = pick.members.slice(0, MAX_BATCH - batch.nodes.length)
  return members.length > 0 && mayBegin(pass, members) ? { ...pick, members } : undefined
}

/** Returns the write with which further nodes begin, or undefined if none may. */
export function slideWindow(pass: Pass): Step | undefined {
  const pick = takesNodes(pass) ? nextNodes(pass) : undefined
  return pick && (pass.course.claim ?? claim)(pass.facts, pick)
}

/** Returns the writes that let the nodes that have left the window take pods and traffic, or label their replacements. A batch leaves that to its end. */
export function reopenFinishedNodes(facts: RunFacts): NodeAction[] {
  const { batch, lock, profile, entries } = facts
  if (batch?.window === undefined || lock.finished === undefined || lock.suspicion) return []
  if (profile.launchesMachines)
    return markOldNodes(facts).filter((one) => one.kind === 'LabelNode' && one.rotation === 'updated')
  if (profile.fate !== 'Returns') return []
  const actions = readmitCheckedNodes(facts)?.actions ?? taintWaitingNodes(facts, queuedNodes(workOf(facts)))
  return actions.filter((action) => 'node' in action && !entries.has(action.node))
}
