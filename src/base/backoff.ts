/** Exponential backoff: `min(base * multiplier^(failures - 1), max)`, with optional jitter. */

/** Returns a number in [0, 1), like `Math.random`. */
export type Random = () => number

export interface BackoffOptions {
  /** The delay after the first failure. */
  readonly baseMs: number
  /** The factor for each further failure, at least 1. Defaults to 2. */
  readonly multiplier?: number
  readonly maxMs: number
  /**
   * The source of jitter, which shortens each delay by up to half so that clients do not all retry at once. If it is
   * not set, there is no jitter.
   */
  readonly random?: Random
}

export const DEFAULT_BACKOFF = { baseMs: 5_000, multiplier: 2, maxMs: 120_000 }

/** Returns the delay after `failures` failures in a row, or 0 if there was none. */
export function backoffMs(failures: number, options: BackoffOptions = DEFAULT_BACKOFF): number {
  const { baseMs, multiplier = 2, maxMs, random } = options
  // The power below can overflow to Infinity, which `maxMs` caps. A `baseMs` of 0 returns early, because 0 * Infinity is NaN.
  if (failures <= 0 || baseMs === 0) return 0
  const full = Math.min(baseMs * multiplier ** (failures - 1), maxMs)
  return random === undefined ? full : full * (0.5 + random() / 2)
}

export interface Backoff {
  /** Counts a failure and returns the delay in milliseconds. */
  next(): number
  reset(): void
}

export function createBackoff(options: BackoffOptions): Backoff {
  let failures = 0
  return {
    next: () => backoffMs(++failures, options),
    reset: () => {
      failures = 0
    },
  }
}
