/** How many members should be Ready or Creating: `warm + surge + queue`, plus extra ones when demand outruns creation. */

import { awaitsResume, type PartialPlan, type PoolFacts, remaining } from './facts.ts'
import { isOfCurrentRevision } from './member.ts'

export interface Target {
  readonly warm: number
  /** Extra members while drifted Ready ones remain. */
  readonly surge: number
  readonly queue: number
  /** Scaling pools with few Ready members: those leased so recently that demand has outrun creation. */
  readonly demand: number
  readonly total: number
  /** Ready and clean Creating members that count towards it. Under a fallback, its Creating members count instead of the trial. */
  readonly have: number
}

export function targetOf(facts: PoolFacts, planned: PartialPlan): Target {
  const { options, queueDepth, by, claimed, fallback } = facts
  const ready = remaining(by.ready, planned).filter((member) => !claimed.has(member.uid))
  const creating = remaining(by.creating, planned).filter((member) => (fallback ? member.fallback : !member.drifted))
  const drifted = ready.filter((member) => member.drifted).length
  const surge = options.maxRecycling === 0 || fallback ? 0 : Math.min(options.maxSurge, drifted)
  const demand = outrunDemand(facts, ready.length)
  const { warm } = options
  return {
    warm,
    surge,
    queue: queueDepth,
    demand,
    total: Math.max(warm + surge + queueDepth + demand, facts.trial?.isRetried && !fallback ? 1 : 0),
    have: ready.length + creating.length,
  }
}

/** Whether a member of the current template is Ready or on its way. */
export const hasTrial = ({ by }: PoolFacts, planned: PartialPlan): boolean =>
  remaining([...by.ready, ...by.creating], planned).some(isOfCurrentRevision)

/**
 * How many members of the current revision the pool lacks. Under a fallback it has one, unless it is paused or needs no member. Edited
 * gates are tried by one member too, which comes on top of the target.
 */
export function missingCurrent(facts: PoolFacts, planned: PartialPlan): number {
  const { total, have } = targetOf(facts, planned)
  const missing = facts.fallback === undefined ? Math.max(0, total - have) : 0
  if (missing > 0 || (facts.fallback === undefined && !facts.proof.triesGates)) return missing
  const isWanted = (total > 0 || facts.trial?.isRetried) && !awaitsResume(facts)
  return isWanted && !hasTrial(facts, planned) ? 1 : 0
}

function outrunDemand({ options, by, now }: PoolFacts, ready: number): number {
  const { scaleDownAfterMs } = options
  if (!options.scales || scaleDownAfterMs === undefined || ready > options.scaleUpThreshold) return 0
  return by.leased.filter((member) => now - member.since < scaleDownAfterMs).length
}

/** Returns when recently leased members stop counting as demand. The target falls at those times without any event. */
export function demandEnds({ options, by }: PoolFacts): number[] {
  const { scales, scaleDownAfterMs } = options
  return scales && scaleDownAfterMs !== undefined ? by.leased.map((member) => member.since + scaleDownAfterMs) : []
}
