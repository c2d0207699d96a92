/**
 * The fallback rule creates members from the earlier revision that a fallback or a pause serves. It runs after the
 * scale-up rule, so that the member that tries the new template gets its slot first.
 */
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import { plural } from '../../../base/plural.ts'
import { type PartialPlan, type PoolFacts, type PoolRule, remaining } from '../facts.ts'
import { isOfCurrentRevision } from '../member.ts'
import { missingMembers, placesTaken } from '../snapshots/room.ts'
import { missingCurrent, triesWithinTarget } from '../target.ts'
import { createMembers, roomAfterFailures } from './scale-up-rule.ts'

export const fallbackRule: PoolRule = {
  name: 'fallback',
  inBackoff: true,
  unseenWrites: false,
  apply(facts, planned) {
    const { fallback, now, options } = facts
    if (fallback === undefined) return {}
    const { nextAttemptAt = now } = fallback.failures
    if (now < nextAttemptAt) return { wakeAt: [nextAttemptAt] }
    // The place of the member that tries the new template stays free between its attempts. Otherwise each attempt would
    // cost a member that works.
    const keptFree = triesWithinTarget(facts) && !facts.by.ready.some(isOfCurrentRevision) ? 1 : 0
    const count = Math.min(
      missingMembers(facts, planned) - keptFree,
      roomFor(facts, planned),
      roomAfterFailures(facts, fallback.failures, planned),
    )
    if (count <= 0) return {}
    const message = `Creating ${plural(count, 'member')} from revision ${fallback.revision} (${fallback.template.hash})`
    return {
      actions: createMembers(facts, planned, count, fallback.template),
      notes: [{ reason: Reason.FallingBack, message, level: 'Info' }],
      wakeAt: [now + options.creatingTimeoutMs + 1],
    }
  },
}

/**
 * Returns how many members may be created now from the pool's earlier template. Every member counts against the pool's
 * size limit, but only those of the earlier template count against `maxConcurrentCreates` or stop creation by being
 * unschedulable. A member of the new template may hang for minutes or never fit on the host, and must not hold them up.
 */
function roomFor(facts: PoolFacts, planned: PartialPlan): number {
  const { by, options, queueDepth } = facts
  const creating = remaining(by.creating, planned).filter(({ fallback }) => fallback)
  if (creating.some(({ unschedulable }) => unschedulable)) return 0
  const created = planned.actions.filter((action) => action.kind === 'CreateInstance' && !action.origin?.golden).length
  // While the new template is in backoff, one slot is reserved for its next attempt, unless a lease is waiting.
  // Otherwise each attempt would have to recycle an old member to make room.
  const reserved = created === 0 && missingCurrent(facts, planned) > 0 && queueDepth === 0 ? 1 : 0
  const free = options.ceiling - placesTaken(facts, planned) - created - reserved
  return Math.min(free, options.maxConcurrentCreates - creating.length)
}
