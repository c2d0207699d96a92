/** The unhealthy rule recycles Unhealthy and Failed members, regardless of backoff, `minReadyDuringUpgrade` or a pause. */
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import { type PoolRule, remaining } from '../facts.ts'
import { recycle } from '../recycle.ts'

export const unhealthyRule: PoolRule = {
  name: 'unhealthy',
  inBackoff: true,
  unseenWrites: true,
  apply(facts, planned) {
    return recycle(remaining(facts.by.unhealthy, planned), (member) => ({
      reason: 'unhealthy',
      cause: Reason.UnhealthyMember,
      message: `${member.failed ? 'creation failed' : 'unhealthy'}: recycling${member.message ? ` (${member.message})` : ''}`,
      level: 'Warning',
    }))
  },
}
