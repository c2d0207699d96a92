/** Reads something again and again until it is as wanted. An outage of the server does not end the wait. */
import type { CallOptions, KobeApi } from './api.ts'
import { type ClientErrorDetails, KobeError } from './errors.ts'
import { ATTEMPT_TIMEOUT_MS, isTransient, OUTAGE_PATIENCE_MS, systemClock } from './retry.ts'
import { wasSent } from './transport.ts'

export interface Poll<T> {
  /** Shortest time from one read to the next. */
  readonly intervalMs: number
  /** Default: no limit. */
  readonly timeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
  /** Waits for a server that refuses even the first connection. */
  readonly expectServer?: boolean
  /** Each read covers the time until the next, so none is made at the deadline. */
  readonly isLongPoll?: boolean
  /** Passes `options` to its request. */
  read(options: CallOptions, leftMs: number): Promise<T>
  /** May throw to end the wait. */
  isDone(value: T, leftMs: number): boolean | Promise<boolean>
  /** Describes the timeout. `last` is undefined if no read succeeded. */
  timedOut(last: T | undefined): ClientErrorDetails & { readonly message: string }
}

/** Returns the value that is done. Throws `KobeError`: `timeout`, or the error of a read. */
export async function poll<T>({ clock = systemClock }: KobeApi, wait: Poll<T>): Promise<T> {
  const { signal, timeoutMs = Number.POSITIVE_INFINITY } = wait
  const deadline = clock.now() + timeoutMs
  const leftMs = () => Math.max(0, deadline - clock.now())
  let last: T | undefined
  const timeout = (outage?: KobeError) => {
    const { message, ...details } = wait.timedOut(last)
    return new KobeError('timeout', message, { ...details, ...(outage && { why: outage.message, cause: outage }) })
  }
  for (let expectServer = wait.expectServer; ; expectServer = true) {
    const readAt = clock.now()
    const patienceMs = Math.min(leftMs(), OUTAGE_PATIENCE_MS)
    const options = { signal, patienceMs, expectServer, leftMs: leftMs(), timeoutMs: ATTEMPT_TIMEOUT_MS }
    const value = await wait.read(options, leftMs()).catch((error: unknown) => {
      if (!isTransient(error)) throw error
      const isTimeUp = (expectServer && patienceMs < OUTAGE_PATIENCE_MS) || (leftMs() === 0 && wasSent(error))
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
