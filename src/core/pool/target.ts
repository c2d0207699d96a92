/**
 * Computes how many members of a pool should be Ready or Creating: the warm target, plus the surge of an upgrade, plus
 * one for each queued lease, plus extra members when leases arrive faster than members are created.
 */

import { asksForFallback } from './addon-workloads.ts'
import { awaitsResume, type PartialPlan, type PoolFacts, remaining } from './facts.ts'
import { isOfCurrentRevision } from './member.ts'

export interface Target {
  /** The pool's own size, or the forecast if that is larger. */
  readonly warm: number
  /** The number of extra members to keep while outdated Ready members remain. */
  readonly surge: number
  readonly queue: number
  /**
   * The number of extra members for recent demand. In a scaling pool with at most `scaleUpThreshold` Ready members,
   * there is one for each member that was leased within `scaleDownAfter`.
   */
  readonly demand: number
  readonly total: number
  /**
   * The number of members that count towards `total`: free Ready members and up-to-date Creating members. During a
   * fallback or a pause, the Creating members of the earlier template count instead of those of the current one.
   */
  readonly have: number
}

export function targetOf(facts: PoolFacts, planned: PartialPlan): Target {
  const { options, queueDepth, by, claimed, fallback } = facts
  const ready = remaining(by.ready, planned).filter((member) => !claimed.has(member.uid))
  const creating = remaining(by.creating, planned).filter((member) =>
    fallback ? member.fallback : !member.drifted || member.isAwaited,
  )
  const drifted = ready.filter((member) => member.drifted).length
  const surge = options.maxRecycling === 0 || fallback ? 0 : Math.min(options.maxSurge, drifted)
  const demand = outrunDemand(facts, ready.length)
  const warm = Math.max(options.warm, facts.forecast?.size ?? 0)
  return {
    warm,
    surge,
    queue: queueDepth,
    demand,
    total: Math.max(warm + surge + queueDepth + demand, facts.trial?.isRetried && !fallback ? 1 : 0),
    have: ready.length + creating.length,
  }
}

/** Reports whether a member of the current revision is Ready or Creating. */
export const hasTrial = ({ by }: PoolFacts, planned: PartialPlan): boolean =>
  remaining([...by.ready, ...by.creating], planned).some(isOfCurrentRevision)

/**
 * Returns how many members of the current revision the pool must create. During a fallback it needs just one, to try
 * the template, and none if it is paused or needs no members at all. Edited readiness gates are also tried by one
 * member, in addition to the target.
 */
export function missingCurrent(facts: PoolFacts, planned: PartialPlan): number {
  const { total, have } = targetOf(facts, planned)
  const missing = facts.fallback === undefined ? Math.max(0, total - have) : 0
  if (missing > 0 || (facts.fallback === undefined && !facts.proof.triesGates)) return missing
  const isWanted = triesWithinTarget(facts) ? have < total : total > 0 || facts.trial?.isRetried
  return isWanted && !awaitsResume(facts) && !hasTrial(facts, planned) ? 1 : 0
}

/**
 * Reports whether the member that tries the new template takes one of the pool's warm places during a fallback, because
 * the pool's upgrade policy allows no extra member.
 */
export function triesWithinTarget(facts: PoolFacts): boolean {
  const { options, observed, proof } = facts
  if (asksForFallback(observed.pool.spec) || proof.triesGates || awaitsResume(facts)) return false
  return options.warm > 0 && (options.maxSurge === 0 || options.maxRecycling === 0)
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
