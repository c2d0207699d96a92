/**
 * Computes a pool's phase, which is a summary for people and API clients. No pool rule depends on it. The first phase
 * that applies is used: Quarantined, ScalingDown (if the pool is being deleted), Failing, Backoff, Idle, ScalingDown,
 * Healthy, ScalingUp.
 */

import { PoolPhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { FAILING_AFTER } from './creation-limit.ts'
import type { PartialPlan, PoolFacts } from './facts.ts'
import { cannotCreate } from './notice.ts'
import { inBackoff } from './rules/backoff.ts'

export function poolPhase(facts: PoolFacts, planned: PartialPlan, upgrading: boolean): PoolPhase {
  const { by, members, options, queueDepth, observed } = facts
  if (by.quarantined.length > 0) return PoolPhase.Quarantined
  if (observed.pool.metadata.deletionTimestamp !== undefined) return PoolPhase.ScalingDown
  if (isFailing(facts, planned, upgrading)) return PoolPhase.Failing
  if (inBackoff(facts)) return PoolPhase.Backoff
  if (members.length === 0 && options.warm === 0 && queueDepth === 0) return PoolPhase.Idle
  // A forecast rises and falls all day, which is no change of the pool's state.
  if (!upgrading && facts.forecast === undefined && isScalingDown(facts, planned)) return PoolPhase.ScalingDown
  return isWhole(facts, upgrading) ? PoolPhase.Healthy : PoolPhase.ScalingUp
}

function isFailing(facts: PoolFacts, planned: PartialPlan, upgrading: boolean): boolean {
  const { by, failures, observed } = facts
  if (observed.crdProblem !== undefined) return true
  // A pool that can still be refilled from an earlier template is not Failing, because a Failing pool may refuse new leases.
  if (facts.fallback !== undefined && facts.fallback.failures.consecutive < FAILING_AFTER) return false
  if (cannotCreate(facts, planned) !== undefined) return by.ready.length === 0 || !isWhole(facts, upgrading)
  return failures.consecutive >= FAILING_AFTER && by.ready.length + by.leased.length === 0
}

function isWhole(facts: PoolFacts, upgrading: boolean): boolean {
  const usable = facts.by.ready.length + facts.by.leased.length
  // A pool with a warm target of zero always meets its target. If a lease is waiting and no member is usable, it is
  // still reported as scaling up.
  const serves = (upgrading && facts.options.warm > 0) || facts.queueDepth === 0 || usable > 0
  return serves && usable >= healthyAt(facts, upgrading)
}

/**
 * Returns the number of Ready and Leased members at which the pool is healthy. During an upgrade,
 * `minReadyDuringUpgrade` members are enough.
 */
export function healthyAt({ options }: PoolFacts, upgrading: boolean): number {
  const target = Math.min(options.warm, options.ceiling)
  return upgrading ? Math.min(options.floor, target) : target
}

function isScalingDown({ by }: PoolFacts, planned: PartialPlan): boolean {
  const going = by.recycling.some((member) => member.recycleCause === Reason.ScalingDown)
  return (
    going || planned.actions.some((action) => action.kind === 'RecycleInstance' && action.cause === Reason.ScalingDown)
  )
}
