/**
 * The stuck-creating rule recycles a member that has been Creating for longer than `creatingTimeout`, even during
 * backoff. A member that the host cannot schedule is kept, because its replacement could not be scheduled either.
 */

import { type PoolRule, remaining } from '../facts.ts'
import { isStuckCreating, lastKnownCause, timeoutReason } from '../failures.ts'
import { recycle } from '../recycle.ts'

export const stuckCreatingRule: PoolRule = {
  name: 'stuck-creating',
  inBackoff: true,
  unseenWrites: true,
  apply(facts, planned) {
    const { options, now } = facts
    const creating = remaining(facts.by.creating, planned)
    const stuck = creating.filter((member) => isStuckCreating(member, options, now))

    const recycled = recycle(stuck, (member) => ({
      reason: 'stuck_creating',
      cause: timeoutReason(member),
      message: `Creating for longer than ${options.creatingTimeoutMs / 1000} s: recycling${member.activeBootstrap ? ` (bootstrap ${member.activeBootstrap} is still running)` : ''}${lastKnownCause(member)}`,
      level: 'Warning',
    }))
    return {
      ...recycled,
      // One millisecond is added, because a member counts as stuck only strictly after the timeout.
      wakeAt: creating.map((member) => member.since + options.creatingTimeoutMs + 1),
    }
  },
}
