/** How golden members and the others share the places under a pool's limit. The others always come first. */
import { type PartialPlan, type PoolFacts, remaining } from '../facts.ts'
import { placesOf } from '../member.ts'
import { targetOf } from '../target.ts'

export const createsGolden = ({ actions }: PartialPlan): boolean =>
  actions.some((action) => 'origin' in action && action.origin?.golden !== undefined)

/** Members that hold a place, and the golden members that have a cluster. */
export const placesTaken = ({ members, snapshots, options }: PoolFacts, planned: PartialPlan): number =>
  placesOf(members, options.ceiling) +
  snapshots.goldens.filter(({ takesPlace }) => takesPlace).length +
  Number(createsGolden(planned))

export function missingMembers(facts: PoolFacts, planned: PartialPlan): number {
  const { total, have } = targetOf(facts, planned)
  return Math.max(0, total - have)
}

/** Waiting leases for which no current member is free or on its way. */
export function unservedLeases({ by, claimed, queueDepth }: PoolFacts, planned: PartialPlan): number {
  const offered = remaining([...by.ready, ...by.creating], planned).filter(
    (one) => (!one.drifted || one.fallback) && !claimed.has(one.uid),
  )
  return Math.max(0, queueDepth - offered.length)
}

/** Whether a place stays free once the pool has reached its target and its recycling members are gone. */
export function hasSpareRoom(facts: PoolFacts, planned: PartialPlan): boolean {
  const { by, members, options } = facts
  if (by.creating.some(({ unschedulable }) => unschedulable)) return false
  const staying = members.filter(({ bucket, uid }) => bucket !== 'recycling' && !planned.recycled.has(uid))
  return staying.length + missingMembers(facts, planned) < options.ceiling
}

/**
 * Whether members that no lease waits for are held back, so that a slow setup runs once and not in each of them. The pool waits
 * only for the first attempt, and not for a golden member that the host has no room for.
 */
export function awaitsSnapshot({ snapshots }: PoolFacts, planned: PartialPlan): boolean {
  const { usable, coming, failures } = snapshots
  if (usable !== undefined || failures.consecutive > 0) return false
  return coming === undefined ? createsGolden(planned) : !coming.unschedulable && !planned.recycled.has(coming.uid)
}
