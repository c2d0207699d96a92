/** Creates a lease, with retries. The idempotency key prevents duplicates. */

import type { Answer, Input, KobeApi } from './api.ts'
import { ATTEMPT_TIMEOUT_MS } from './outage.ts'
import { type RetryOptions, retryRequest } from './retry-request.ts'

export type LeaseBody = Input<'createLease'>['body']

/** Throws `KobeError` on a permanent error, or when the retry budget runs out. */
export function requestLease(
  api: KobeApi,
  body: LeaseBody & { readonly idempotencyKey: string },
  options: RetryOptions = {},
): Promise<Answer<'createLease'>> {
  return retryRequest((signal) => api.call('createLease', { body }, { signal, timeoutMs: ATTEMPT_TIMEOUT_MS }), options)
}
