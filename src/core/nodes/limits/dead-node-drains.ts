/** Decides when the drain of a dead node is over, although pods are left on it. */

import type { BlockCause } from '../../drain/model.ts'
import type { ClusterNode, DrainFacts } from '../model.ts'
import { isServing, type RunFacts, runFacts } from '../state/run-facts.ts'
import { isDead } from './repair.ts'
import { preemptsProtectedPods } from './room.ts'

const LASTING: ReadonlySet<BlockCause> = new Set(['BudgetExhausted', 'SeveralBudgets', 'VolumeAttached'])

const isStuck = ({ outcome, blockers = [] }: DrainFacts): boolean =>
  outcome === 'InProgress'
    ? blockers.length > 0 && blockers.every(({ cause }) => LASTING.has(cause))
    : outcome !== 'Drained'

/**
 * Returns the dead nodes of the batch that are restarted without a drain. Evicting their pods would make the scheduler
 * preempt protected pods for the replacements, whereas a pod that stays runs again as soon as its node is back.
 */
function restartedUndrained(facts: RunFacts): ClusterNode[] {
  if (!facts.profile.rollsGroups || facts.profile.fate !== 'Returns') return []
  const dead = (facts.batch?.nodes ?? []).flatMap(({ name, stopRequestedAt }) => {
    const member = facts.byName.get(name)
    if (member === undefined || member.drain?.outcome === 'Drained') return []
    // A node that is being stopped is included too, because the stop can change its Ready condition, after which
    // `isDead` would not match it.
    const isStopping = stopRequestedAt !== undefined && !isServing(member)
    return isStopping || isDead(facts, member) ? member : []
  })
  return dead.length > 0 && preemptsProtectedPods(facts, dead) ? dead : []
}

/**
 * Returns the facts with the stuck drains of dead nodes marked as finished. Such a drain may never end, because the
 * node's own unready pods use up their PodDisruptionBudgets, and the node detaches no volume.
 */
export function withDeadNodesDrained(facts: RunFacts): RunFacts {
  const { observed, lock, now } = facts
  const undrained = restartedUndrained(facts)
  const isOver = (member: ClusterNode): boolean =>
    undrained.includes(member) || (member.drain !== undefined && isStuck(member.drain) && isDead(facts, member))
  if (!observed.members.some(isOver)) return facts
  const drain: DrainFacts = { outcome: 'Drained', message: 'the node is dead, so its remaining pods go down with it' }
  const members = observed.members.map((member) => (isOver(member) ? { ...member, drain } : member))
  return runFacts({ ...observed, members }, lock, now)
}
