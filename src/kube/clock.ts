/** An injectable clock, so that tests can control time. */
import { performance } from 'node:perf_hooks'

export interface Clock {
  /** Wall time, epoch milliseconds: what is written into objects. May be stepped by the system. */
  now(): number
  /** Monotonic milliseconds from an arbitrary origin; use it for durations. */
  monotonic(): number
  /** Resolves after `ms` or on abort. Never rejects; the caller checks its signal. */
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
