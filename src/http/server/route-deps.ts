import type { Sessions } from '../auth/sessions.ts'
import type { HttpDeps, HttpLimits } from '../deps.ts'
import type { HttpMetrics } from './metrics.ts'
import type { RefusalLog } from './refusal-log.ts'

export interface RouteDeps {
  readonly deps: HttpDeps
  readonly limits: HttpLimits
  readonly metrics: HttpMetrics
  readonly sessions: Sessions
  readonly refusals: RefusalLog
  /** The signal that aborts when the app closes, which ends all long polls and event streams. */
  readonly closing: AbortSignal
}
