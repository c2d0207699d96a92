/** Caches the outlook of each pool briefly. */
import { type Outlook, type OutlookInput, outlookOf } from '../../core/lease/estimate.ts'
import type { Clock } from '../../kube/clock.ts'

export interface Outlooks {
  /** May be as old as `OUTLOOK_MS`: a burst of requests costs a few looks at the pool, not one for each. */
  of(pool: string): Outlook
}

const OUTLOOK_MS = 250
/** Names come from requests: those that were asked about long ago are let go. */
const MANY_POOLS = 1_000

export function createOutlooks(
  clock: Pick<Clock, 'now'>,
  partsOf: (pool: string) => Omit<OutlookInput, 'now'>,
): Outlooks {
  const made = new Map<string, { readonly at: number; readonly outlook: Outlook }>()
  return {
    of(pool) {
      const now = clock.now()
      const known = made.get(pool)
      if (known !== undefined && now - known.at < OUTLOOK_MS) return known.outlook
      if (made.size > MANY_POOLS) made.clear()
      const outlook = outlookOf({ ...partsOf(pool), now })
      made.set(pool, { at: now, outlook })
      return outlook
    },
  }
}
