/** Exponential backoff with jitter. */

/** Returns a number in [0, 1), like `Math.random`. */
export type Random = () => number

export interface BackoffOptions {
  /** Maximum first delay. */
  readonly baseMs: number
  /** Cap on any delay. */
  readonly maxMs: number
  readonly random: Random
}

export interface Backoff {
  /** The next wait, milliseconds. */
  next(): number
  /** Returns to the initial delay. */
  reset(): void
}

/**
 * The delay before attempt `failures + 1`: `base * 2^failures`, capped at `max`, minus up to half as jitter so that clients
 * do not reconnect all at once.
 */
export function backoffMs(failures: number, options: BackoffOptions): number {
  const full = Math.min(options.maxMs, options.baseMs * 2 ** Math.min(failures, 30))
  return full * (0.5 + options.random() / 2)
}

export function createBackoff(options: BackoffOptions): Backoff {
  let failures = 0
  return {
    next: () => backoffMs(failures++, options),
    reset: () => {
      failures = 0
    },
  }
}
