/** The progress line for a request that is repeated. */
import type { RetryOptions } from '../client/retry-request.ts'
import type { Output } from './output.ts'

export const reportRetry =
  (output: Output): RetryOptions['onRetry'] =>
  (error, ms) =>
    output.progress(`${error.message}; retrying in ${(ms / 1000).toFixed(1)} s`)
