/** Says whether a node operation has taken workloads down, for the CLI and the web page. */

import { DOWN, SERVICE_CHECK_FAILED } from '../api/causes.ts'
import { someOf } from '../base/some-of.ts'
import type { Answer } from '../client/operations.ts'

/**
 * Returns a sentence that says which workloads are down, or that none is. Returns undefined if that is unknown, or if
 * the result's headline already says it.
 */
export function outageText({
  gaps,
  result,
  message,
  reason,
}: Pick<Answer<'getOperation'>, 'gaps' | 'result' | 'message' | 'reason'>): string | undefined {
  if (result?.headline?.startsWith(DOWN)) return undefined
  const down = (gaps?.items ?? []).filter(({ ongoing }) => ongoing).map(({ name }) => name)
  if (down.length > 0) return DOWN + someOf(down)
  // A service can suffer while all of its pods are Ready, so it would mislead to say that nothing went down.
  const hasSuffered = [result?.headline, message].some((text) => text?.includes(SERVICE_CHECK_FAILED))
  if (hasSuffered || reason === 'HealthCheckFailing') return undefined
  if (gaps === undefined || [gaps.unwatched, gaps.stopped].some(Boolean)) return undefined
  return gaps.items?.length ? 'Every workload that went down is back' : 'No workload went down'
}
