/** Orders the nodes that wait for their turn. A plan asks for the order once for each batch, so it has to be cheap for thousands of nodes. */

import { compareNaturally } from '../../../base/compare-naturally.ts'
import { hasTargetFor } from '../availability/proof/targets.ts'
import { trialScores } from '../availability/proof/trial-scores.ts'
import type { ClusterNode } from '../model.ts'
import { isResumed, isRetried } from '../state/command.ts'
import { isServing, isStopped, type RunFacts } from '../state/run-facts.ts'
import { blockageOf } from './blocked-nodes.ts'
import type { Stage } from './stages.ts'

export const inOrder = (candidates: readonly ClusterNode[]): ClusterNode[] =>
  candidates.toSorted((a, b) => rankOf(a) - rankOf(b) || compareNaturally(a.name, b.name))

export const ORDINARY = 3
const NO_NODES: readonly ClusterNode[] = []

export function rankOf(member: ClusterNode): number {
  if (isStopped(member)) return 0
  if (!isServing(member)) return 1
  if (member.node?.mark !== undefined || isRetried(member) || isResumed(member)) return 2
  return member.node?.holdsOperator || member.machine?.command?.goesLast ? 4 : ORDINARY
}

/**
 * Puts the nodes with the most untried workloads first, so that every workload meets the change early. Without a
 * target, their pods would only move to other old nodes, so the order stays as it is.
 */
export function untriedFirst(
  facts: RunFacts,
  members: readonly ClusterNode[],
  onlyFirst = false,
): readonly ClusterNode[] {
  const scores = members.length > 1 && hasTargetFor(facts, members.slice(0, 1)) ? trialScores(facts) : undefined
  if (!scores?.size) return onlyFirst ? members.slice(0, 1) : members
  // Marked nodes still go first, and the operator's own node last.
  const scored = members.map((member) => {
    const rank = rankOf(member)
    return { member, early: Number(rank < ORDINARY), score: rank === ORDINARY ? (scores.get(member.name) ?? 0) : 0 }
  })
  type Scored = (typeof scored)[number]
  const compare = (a: Scored, b: Scored): number => b.early - a.early || b.score - a.score
  const ordered = onlyFirst
    ? [scored.reduce((best, one) => (compare(one, best) < 0 ? one : best))]
    : scored.sort(compare)
  return ordered.map(({ member }) => member)
}

/** Returns the stage that has the next node, and those of its nodes that are as little blocked as that one, in their order. */
export function leastBlocked(
  facts: RunFacts,
  stages: readonly Stage[],
  needsOnlyFirst: (stage: Stage) => boolean,
): { readonly stage: Stage | undefined; readonly open: readonly ClusterNode[] } {
  const blockage = blockageOf(facts)
  const blockages = stages.map(({ candidates }) => candidates.map(blockage))
  const least = Math.min(...blockages.map((own) => Math.min(...own)))
  const byStage = stages.map(({ candidates }, at) => candidates.filter((_, place) => blockages[at]?.[place] === least))
  const [next] = stages.length > 1 ? untriedFirst(facts, NO_NODES.concat(...byStage), true) : []
  const at = next === undefined ? 0 : byStage.findIndex((own) => own.includes(next))
  const stage = stages[at]
  return { stage, open: untriedFirst(facts, byStage[at] ?? [], stage !== undefined && needsOnlyFirst(stage)) }
}
