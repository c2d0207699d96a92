/** Polls the API until a value meets a condition. A short outage of the server does not end the polling. */
import type { CallOptions, KobeApi } from './api.ts'
import { type ClientErrorDetails, KobeError } from './errors.ts'
import { ATTEMPT_TIMEOUT_MS, isTransient, OUTAGE_PATIENCE_MS, systemClock } from './retry.ts'
import { wasSent } from './transport.ts'

export interface Poll<T> {
  /** The time from the start of one read to the start of the next. A slow read lengthens it, and the deadline may shorten it. */
  readonly intervalMs: number
  /** How long to poll, in milliseconds. By default there is no limit. */
  readonly timeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
  /** How long to retry while the server does not answer. The default is `OUTAGE_PATIENCE_MS`. */
  readonly outageMs?: number
  /** Whether to keep retrying if the server refuses even the first connection. */
  readonly expectServer?: boolean
  /** Whether `read` is a long poll, which waits on the server for a change. If so, no last read is made at the deadline. */
  readonly isLongPoll?: boolean
  /** Reads the current value. It must pass `options` on to its API call. */
  read(options: CallOptions, leftMs: number): Promise<T>
  /** Reports whether the value is the awaited one. It may throw to end the polling. */
  isDone(value: T, leftMs: number): boolean | Promise<boolean>
  /** Returns the message and details of the timeout error. `last` is undefined if no read succeeded. */
  timedOut(last: T | undefined): ClientErrorDetails & { readonly message: string }
}

/**
 * Polls until `isDone` accepts a value, and returns that value.
 * @throws KobeError with the code `timeout` if the time runs out, or the error of a failed read.
 */
export async function poll<T>({ clock = systemClock }: KobeApi, wait: Poll<T>): Promise<T> {
  const { signal, timeoutMs = Number.POSITIVE_INFINITY, outageMs = OUTAGE_PATIENCE_MS } = wait
  const deadline = clock.now() + timeoutMs
  const leftMs = () => Math.max(0, deadline - clock.now())
  let last: T | undefined
  const timeout = (outage?: KobeError) => {
    const { message, ...details } = wait.timedOut(last)
    return new KobeError('timeout', message, { ...details, ...(outage && { why: outage.message, cause: outage }) })
  }
  for (let expectServer = wait.expectServer; ; expectServer = true) {
    const readAt = clock.now()
    const patienceMs = Math.min(leftMs(), outageMs)
    const options = { signal, patienceMs, expectServer, leftMs: leftMs(), timeoutMs: ATTEMPT_TIMEOUT_MS }
    const value = await wait.read(options, leftMs()).catch((error: unknown) => {
      if (!isTransient(error)) throw error
      const isTimeUp = (expectServer && patienceMs < outageMs) || (leftMs() === 0 && wasSent(error))
      throw isTimeUp ? timeout(error) : error
    })
    last = value
    if (await wait.isDone(value, leftMs())) return value
    if (leftMs() === 0) throw timeout()
    const restMs = Math.max(0, readAt + wait.intervalMs - clock.now())
    const isLast = wait.isLongPoll === true && restMs >= leftMs()
    await clock.pause(Math.min(restMs, leftMs()), { signal })
    if (isLast) throw timeout()
  }
}
