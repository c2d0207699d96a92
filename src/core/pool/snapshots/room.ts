/**
 * Shares the slots under a pool's member limit between ordinary members and golden members, which are built only for a
 * snapshot. Ordinary members have priority.
 */
import { type PartialPlan, type PoolFacts, remaining } from '../facts.ts'
import { placesOf } from '../member.ts'
import { targetOf } from '../target.ts'

export const createsGolden = ({ actions }: PartialPlan): boolean =>
  actions.some((action) => 'origin' in action && action.origin?.golden !== undefined)

/** Returns how many slots under the pool's limit are in use, by ordinary members and by golden members that have or will have a cluster. */
export const placesTaken = ({ members, snapshots, options }: PoolFacts, planned: PartialPlan): number =>
  placesOf(members, options.ceiling) +
  snapshots.goldens.filter(({ takesPlace }) => takesPlace).length +
  Number(createsGolden(planned))

export function missingMembers(facts: PoolFacts, planned: PartialPlan): number {
  const { total, have } = targetOf(facts, planned)
  return Math.max(0, total - have)
}

/** Returns the number of waiting leases for which no suitable member is free or being created. */
export function unservedLeases({ by, claimed, queueDepth }: PoolFacts, planned: PartialPlan): number {
  const offered = remaining([...by.ready, ...by.creating], planned).filter(
    (one) => (!one.drifted || one.fallback) && !claimed.has(one.uid),
  )
  return Math.max(0, queueDepth - offered.length)
}

/** Reports whether a slot under the pool's limit will be free once the pool has reached its target and its recycling members are gone. */
export function hasSpareRoom(facts: PoolFacts, planned: PartialPlan): boolean {
  const { by, members, options } = facts
  if (by.creating.some(({ unschedulable }) => unschedulable)) return false
  const staying = members.filter(({ bucket, uid }) => bucket !== 'recycling' && !planned.recycled.has(uid))
  return staying.length + missingMembers(facts, planned) < options.ceiling
}

/**
 * Reports whether the pool delays creating members that no lease is waiting for until its snapshot is saved. A slow
 * setup then runs once and not in every member. The pool waits only for the first attempt, and not for a golden member
 * that the host cannot schedule.
 */
export function awaitsSnapshot({ snapshots }: PoolFacts, planned: PartialPlan): boolean {
  const { usable, coming, failures } = snapshots
  if (usable !== undefined || failures.consecutive > 0) return false
  return coming === undefined ? createsGolden(planned) : !coming.unschedulable && !planned.recycled.has(coming.uid)
}
