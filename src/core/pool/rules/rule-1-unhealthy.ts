/** Rule 1. Unhealthy and Failed members go, as many as there are; neither backoff nor floor nor pause holds this back. */
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import { type PoolRule, remaining } from '../facts.ts'
import { recycle } from '../recycle.ts'

export const unhealthyRule: PoolRule = {
  name: 'unhealthy',
  inBackoff: true,
  unseenWrites: true,
  apply(facts, draft) {
    return recycle(remaining(facts.by.unhealthy, draft), (member) => ({
      reason: 'unhealthy',
      cause: Reason.UnhealthyMember,
      message: `${member.failed ? 'creation failed' : 'unhealthy'}: recycling${member.message ? ` (${member.message})` : ''}`,
      level: 'Warning',
    }))
  },
}
