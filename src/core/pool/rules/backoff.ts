/**
 * Reports whether member creation is in backoff after a failure. Only the rules that set `inBackoff` run then, and
 * Ready members can still be leased. Waiting leases do not shorten the backoff, because an immediate retry would most
 * likely fail again.
 */

import { formatTimestamp } from '../../../api/timestamp.ts'
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import { plural } from '../../../base/plural.ts'
import type { Note } from '../../plan.ts'
import type { PoolFacts } from '../facts.ts'

export const inBackoff = ({ failures, now }: PoolFacts): boolean =>
  failures.nextAttemptAt !== undefined && now < failures.nextAttemptAt

export function backoffNote({ failures, fallback, now }: PoolFacts): Note {
  const until = formatTimestamp(failures.nextAttemptAt ?? now)
  return {
    reason: Reason.Backoff,
    message: `${plural(failures.consecutive, 'creation failure')} in a row: ${fallback ? 'the new template is not tried' : 'nothing is created or rolled'} before ${until}; last: ${failures.lastReason ?? 'unknown'}`,
    level: 'Warning',
  }
}
