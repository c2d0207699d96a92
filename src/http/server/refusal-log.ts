/**
 * Writes the audit lines for refused requests. Anybody can cause a refusal, so only a caller's first few in each minute
 * get a line of their own, and the rest are counted in a summary.
 */
import { type AuditEvent, audit } from '../../kube/audit.ts'
import type { HttpDeps } from '../deps.ts'

/** The sender of a refused request: its identity if its credential was accepted, and otherwise its IP address. */
interface Source {
  readonly sourceIp?: string | undefined
  readonly policy?: string | undefined
  readonly identity?: string | undefined
}

export interface RefusalLog {
  /**
   * Writes the audit line and returns true. If the sender is over its limit, only counts the refusal for
   * `refused.summary` and returns false.
   */
  record(event: AuditEvent, fields: Source & Readonly<Record<string, unknown>>): boolean
}

const WINDOW_MS = 60_000
const LINES_PER_SOURCE = 20
/** How many senders are tracked separately in one minute. The refusals of any further senders are only counted, all together. */
const MAX_SOURCES = 50

/** Creates the log of refused requests. Its pending summaries are written when `closing` aborts. */
export function createRefusalLog({ log, clock }: Pick<HttpDeps, 'log' | 'clock'>, closing: AbortSignal): RefusalLog {
  const counts = new Map<string, { readonly source: Source; readonly refused: number }>()
  let fromOthers = 0
  let cancelTimer = (): void => undefined
  const summarize = (): void => {
    cancelTimer()
    for (const { source, refused } of counts.values()) {
      if (refused > LINES_PER_SOURCE) audit(log, 'refused.summary', { ...source, omitted: refused - LINES_PER_SOURCE })
    }
    if (fromOthers > 0) audit(log, 'refused.summary', { omitted: fromOthers })
    counts.clear()
    fromOthers = 0
  }
  closing.addEventListener('abort', summarize, { once: true })
  return {
    record(event, fields) {
      const source = sourceOf(fields)
      const key = JSON.stringify(source)
      if (counts.size === 0 && !closing.aborted) cancelTimer = clock.setTimer(WINDOW_MS, summarize)
      if (!counts.has(key) && counts.size >= MAX_SOURCES) {
        fromOthers += 1
        return false
      }
      const refused = (counts.get(key)?.refused ?? 0) + 1
      counts.set(key, { source, refused })
      if (refused <= LINES_PER_SOURCE) audit(log, event, fields)
      return refused <= LINES_PER_SOURCE
    },
  }
}

const sourceOf = ({ sourceIp, policy, identity }: Source): Source =>
  identity === undefined ? { sourceIp } : { policy, identity }
