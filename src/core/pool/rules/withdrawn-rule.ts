/**
 * Recycles idle members that no lease may get, regardless of the floor and of `maxRecycling`. Those of an undone revision go at once.
 * Those that a pause holds back are useful again after a resume, so they go only where their places are needed.
 */

import { Reason } from '../../../api/v1alpha1/reasons.ts'
import type { Draft, PoolFacts, PoolRule } from '../facts.ts'
import { remaining } from '../facts.ts'
import { recycle } from '../recycle.ts'
import { whyWithdrawn } from '../revisions/history.ts'
import { missingMembers, placesTaken } from '../snapshots/room.ts'

export const withdrawnRule: PoolRule = {
  name: 'withdrawn',
  inBackoff: true,
  unseenWrites: false,
  apply(facts, draft) {
    const idle = remaining([...facts.by.creating, ...facts.withdrawn], draft)
    const { undone = [], paused = [] } = Object.groupBy(
      idle,
      (member) => whyWithdrawn(facts.history, member) ?? 'offered',
    )
    const inTheWay = paused.length === 0 ? [] : paused.slice(0, Math.max(0, placesNeeded(facts, draft) - undone.length))
    return recycle([...undone, ...inTheWay], (member) => ({
      reason: 'spec_drift',
      cause: Reason.Withdrawn,
      message: undone.includes(member)
        ? 'Its revision was undone: recycling'
        : 'The paused pool needs its place: recycling',
    }))
  },
}

function placesNeeded(facts: PoolFacts, draft: Draft): number {
  const { by, options, now, history } = facts
  const leaving =
    by.recycling.filter(({ since }) => now - since < options.creatingTimeoutMs).length + draft.recycled.size
  const overLimit = placesTaken(facts, draft) + missingMembers(facts, draft) - options.ceiling
  const withoutRoom = by.creating.filter((one) => one.unschedulable && !whyWithdrawn(history, one)).length
  return Math.max(overLimit, withoutRoom) - leaving
}
