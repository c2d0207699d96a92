/** How golden members and the others share the places under a pool's limit. The others always come first. */
import { type Draft, type PoolFacts, remaining } from '../facts.ts'
import { placesOf } from '../member.ts'
import { targetOf } from '../target.ts'

export const createsGolden = ({ actions }: Draft): boolean =>
  actions.some((action) => 'origin' in action && action.origin?.golden !== undefined)

/** Members that hold a place, and the golden members that have a cluster. */
export const placesTaken = ({ members, snapshots, options }: PoolFacts, draft: Draft): number =>
  placesOf(members, options.ceiling) +
  snapshots.goldens.filter(({ takesPlace }) => takesPlace).length +
  Number(createsGolden(draft))

export function missingMembers(facts: PoolFacts, draft: Draft): number {
  const { total, have } = targetOf(facts, draft)
  return Math.max(0, total - have)
}

/** Waiting leases for which no current member is free or on its way. */
export function unservedLeases({ by, claimed, queueDepth }: PoolFacts, draft: Draft): number {
  const offered = remaining([...by.ready, ...by.creating], draft).filter(
    (one) => (!one.drifted || one.fallback) && !claimed.has(one.uid),
  )
  return Math.max(0, queueDepth - offered.length)
}

/** Whether a place stays free once the pool has reached its target and its recycling members are gone. */
export function hasSpareRoom(facts: PoolFacts, draft: Draft): boolean {
  const { by, members, options } = facts
  if (by.creating.some(({ unschedulable }) => unschedulable)) return false
  const staying = members.filter(({ bucket, uid }) => bucket !== 'recycling' && !draft.recycled.has(uid))
  return staying.length + missingMembers(facts, draft) < options.ceiling
}

/**
 * Whether members that no lease waits for are held back, so that a slow setup runs once and not in each of them. The pool waits
 * only for the first attempt, and not for a golden member that the host has no room for.
 */
export function awaitsSnapshot({ snapshots }: PoolFacts, draft: Draft): boolean {
  const { usable, coming, failures } = snapshots
  if (usable !== undefined || failures.consecutive > 0) return false
  return coming === undefined ? createsGolden(draft) : !coming.unschedulable && !draft.recycled.has(coming.uid)
}
