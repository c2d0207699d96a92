/** Limits each caller's request rate with a token bucket. */
import { createKeyedLimit } from '../../base/token-bucket.ts'
import type { Clock } from '../../kube/clock.ts'
import type { HttpLimits } from '../deps.ts'
import { ApiError } from '../errors.ts'

export interface RateLimit {
  /** Takes one token from the caller's bucket. @throws ApiError `rate_limited` if the bucket is empty. A refused request costs no token. */
  take(principal: string): void
}

const MAX_PRINCIPALS = 16_384

export function createRateLimit(
  { requestsPerSecond: perSecond, requestBurst }: Pick<HttpLimits, 'requestsPerSecond' | 'requestBurst'>,
  clock: Pick<Clock, 'monotonic'>,
): RateLimit {
  const burst = Math.max(1, requestBurst)
  const take = createKeyedLimit({ perSecond, burst, maxKeys: MAX_PRINCIPALS }, () => clock.monotonic())
  return {
    take(principal) {
      const waitMs = take(principal)
      if (waitMs === 0) return
      const detail = `You may send ${perSecond} such requests a second, and ${burst} at once; waiting for a lease is not counted`
      throw new ApiError('rate_limited', { detail, retryAfterSeconds: Math.ceil(waitMs / 1000) })
    },
  }
}
