/**
 * The withdrawn rule recycles unleased members that no lease may get, regardless of `minReadyDuringUpgrade` and
 * `maxRecycling`. Members of an undone revision are recycled at once. Members of a revision that waits during a pause
 * are useful again after a resume, so they are recycled only if the pool needs their slots.
 */

import { Reason } from '../../../api/v1alpha1/reasons.ts'
import type { PartialPlan, PoolFacts, PoolRule } from '../facts.ts'
import { remaining } from '../facts.ts'
import { recycle } from '../recycle.ts'
import { whyWithdrawn } from '../revisions/history.ts'
import { missingMembers, placesTaken } from '../snapshots/room.ts'

export const withdrawnRule: PoolRule = {
  name: 'withdrawn',
  inBackoff: true,
  unseenWrites: false,
  apply(facts, planned) {
    const idle = remaining([...facts.by.creating, ...facts.withdrawn], planned)
    const { undone = [], paused = [] } = Object.groupBy(
      idle,
      (member) => whyWithdrawn(facts.history, member) ?? 'offered',
    )
    const inTheWay =
      paused.length === 0 ? [] : paused.slice(0, Math.max(0, placesNeeded(facts, planned) - undone.length))
    return recycle([...undone, ...inTheWay], (member) => ({
      reason: 'spec_drift',
      cause: Reason.Withdrawn,
      message: undone.includes(member)
        ? 'Its revision was undone: recycling'
        : 'The paused pool needs its place: recycling',
    }))
  },
}

function placesNeeded(facts: PoolFacts, planned: PartialPlan): number {
  const { by, options, now, history } = facts
  const leaving =
    by.recycling.filter(({ since }) => now - since < options.creatingTimeoutMs).length + planned.recycled.size
  const overLimit = placesTaken(facts, planned) + missingMembers(facts, planned) - options.ceiling
  const withoutRoom = by.creating.filter((one) => one.unschedulable && !whyWithdrawn(history, one)).length
  return Math.max(overLimit, withoutRoom) - leaving
}
