/**
 * Rule 5. A member that is Creating for longer than `creatingTimeout` is recycled, also during backoff. One that the host has no room for
 * is held instead, because its replacement would find no room either.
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
      // One millisecond later it is stuck, not merely due.
      wakeAt: creating.map((member) => member.since + options.creatingTimeoutMs + 1),
    }
  },
}
