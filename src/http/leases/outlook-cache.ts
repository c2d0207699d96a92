/** Briefly caches each pool's outlook, which is the forecast from which the waiting time of a pending lease is estimated. */
import { LRUCache } from 'lru-cache'
import { type Outlook, type OutlookInput, outlookOf } from '../../core/lease/estimate.ts'
import type { Clock } from '../../kube/clock.ts'

export interface Outlooks {
  /** Returns a pool's outlook. It may be up to `OUTLOOK_MS` old, so that a burst of requests shares one computation. */
  of(pool: string): Outlook
}

const OUTLOOK_MS = 250
/** The maximum number of cached pools. A lease can name any pool, so the cache could otherwise grow without limit. */
const MANY_POOLS = 1_000

export function createOutlooks(
  clock: Pick<Clock, 'now'>,
  partsOf: (pool: string) => Omit<OutlookInput, 'now'>,
): Outlooks {
  const made = new LRUCache<string, { readonly at: number; readonly outlook: Outlook }>({ max: MANY_POOLS })
  return {
    of(pool) {
      const now = clock.now()
      const known = made.get(pool)
      if (known !== undefined && now - known.at < OUTLOOK_MS) return known.outlook
      const outlook = outlookOf({ ...partsOf(pool), now })
      made.set(pool, { at: now, outlook })
      return outlook
    },
  }
}
