/** Audit lines for refused requests. Anybody can cause a refusal, so only the first few of each minute get a line of their own. */
import { type AuditEvent, audit } from '../../kube/audit.ts'
import type { HttpDeps } from '../deps.ts'

/** Who was refused: the identity if the credential was accepted, otherwise the address. */
interface Source {
  readonly sourceIp?: string | undefined
  readonly policy?: string | undefined
  readonly identity?: string | undefined
}

export interface RefusalLog {
  /** Writes the audit line, or counts it for the source's `refused.summary` and returns false. */
  record(event: AuditEvent, fields: Source & Readonly<Record<string, unknown>>): boolean
}

const WINDOW_MS = 60_000
const LINES_PER_SOURCE = 20
/** Further sources in the same minute are counted together. */
const MAX_SOURCES = 50

/** Writes the pending summaries when `closing` aborts. */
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
