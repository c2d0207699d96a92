/** Runs an asynchronous check with a timeout. */
import { errorMessage } from '../../../base/error-message.ts'
import type { Clock } from '../../../kube/clock.ts'
import { UnusableSecret } from '../../../kube/cluster-secret.ts'
import { isKubeError } from '../../../kube/errors.ts'
import type { Log } from '../../../kube/log.ts'
import type { CheckFailure } from './check.ts'
import { NoAnswer } from './http-request.ts'

export interface Limits {
  readonly clock: Clock
  readonly log: Log
  readonly timeoutMs: number
  /** Aborts the check before its timeout. */
  readonly signal: AbortSignal
}

interface InTime {
  /** The result. An error or a timeout counts as a failure. */
  readonly result: Promise<CheckFailure>
  /** Resolves when the check has cleaned up, which may be after its timeout. */
  readonly ended: Promise<void>
}

export function inTime(
  { clock, log, timeoutMs, signal }: Limits,
  run: (signal: AbortSignal) => Promise<CheckFailure>,
): InTime {
  const time = new AbortController()
  const over = Promise.withResolvers<CheckFailure>()
  const cancelTimer = clock.setTimer(timeoutMs, () => {
    over.resolve(`no result within ${Math.round(timeoutMs / 1000)} s`)
    time.abort()
  })
  const found = run(AbortSignal.any([signal, time.signal])).catch((error: unknown) => {
    if (!isExpected(error) && !signal.aborted) log.error({ err: error }, 'a health check failed')
    return errorMessage(error)
  })
  return {
    result: Promise.race([found, over.promise]).finally(cancelTimer),
    ended: found.then(() => undefined),
  }
}

const isExpected = (error: unknown): boolean =>
  isKubeError(error) || error instanceof NoAnswer || error instanceof UnusableSecret
