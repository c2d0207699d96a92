/** An injectable clock, so that tests can control time. */
import { performance } from 'node:perf_hooks'

export interface Clock {
  /** Returns the wall-clock time in epoch milliseconds, for timestamps in objects. It can jump when the system time is adjusted. */
  now(): number
  /** Returns monotonic milliseconds since an arbitrary origin. Use it to measure durations. */
  monotonic(): number
  /** Resolves after `ms`, or earlier if the signal aborts. It never rejects, so the caller must check its signal. */
  after(ms: number, signal?: AbortSignal): Promise<void>
  /** Calls `fn` once after `ms`. Returns an idempotent cancel function. */
  setTimer(ms: number, fn: () => void): () => void
}

/** Node fires a timer immediately if its delay overflows 32 bits, so longer waits are split. */
const MAX_TIMER_MS = 2 ** 31 - 1

function setSystemTimer(ms: number, fn: () => void): () => void {
  const due = performance.now() + ms
  let timer: NodeJS.Timeout
  const arm = (): void => {
    const left = due - performance.now()
    timer = left > MAX_TIMER_MS ? setTimeout(arm, MAX_TIMER_MS) : setTimeout(fn, Math.max(0, Math.ceil(left)))
  }
  arm()
  return () => clearTimeout(timer)
}

/** Implements `after` with a clock's `setTimer`. */
export function afterTimer(setTimer: Clock['setTimer'], ms: number, signal?: AbortSignal): Promise<void> {
  if (signal?.aborted) return Promise.resolve()
  return new Promise((resolve) => {
    const finish = (): void => {
      cancel()
      signal?.removeEventListener('abort', finish)
      resolve()
    }
    const cancel = setTimer(ms, finish)
    signal?.addEventListener('abort', finish, { once: true })
  })
}

export const systemClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  after: (ms, signal) => afterTimer(setSystemTimer, ms, signal),
  setTimer: setSystemTimer,
}
