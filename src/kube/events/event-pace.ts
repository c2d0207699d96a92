/**
 * Paces the writes of Kubernetes Events so that they do not compete with the operator's real work. Events wait briefly
 * for a quiet moment, and are then written one at a time, in small bursts.
 */

import { createTokenBucket } from '../../base/token-bucket.ts'
import type { Clock } from '../clock.ts'

/** The operator counts as quiet once no new Event has been recorded for this long. */
const CALM_MS = 100
/** The longest that Events wait for a quiet moment, in case the operator is never quiet. */
const MAX_HOLD_MS = 3_000
/**
 * The rate limit for Event writes. It is the kubelet's rate with a smaller burst, because a hundred writes in a row
 * would slow down leases.
 */
const PACE = { perSecond: 50, burst: 25 }
/**
 * The shortest pause when the rate limit is reached. Several Events are then written after each pause, because waking
 * up for every single Event costs as much as writing it.
 */
const MIN_PAUSE_MS = 200

export interface EventPace {
  recorded(): void
  /** Resolves at the next quiet moment, or after the maximum delay. */
  calm(): Promise<void>
  /** Resolves when the rate limit allows another write. */
  turn(): Promise<void>
  /** Skips all waits until the returned function is called. */
  hurry(): () => void
}

export function createEventPace(clock: Clock): EventPace {
  const pauseMs = createTokenBucket(PACE.perSecond, PACE.burst, () => clock.monotonic())
  let recordedAt = 0
  let hurrying = 0
  let current: AbortController | undefined
  const wait = async (ms: number): Promise<void> => {
    current = new AbortController()
    await clock.after(ms, current.signal)
  }
  return {
    recorded() {
      recordedAt = clock.monotonic()
    },
    async calm() {
      const latest = clock.monotonic() + MAX_HOLD_MS
      while (hurrying === 0) {
        const left = Math.min(recordedAt + CALM_MS, latest) - clock.monotonic()
        if (left <= 0) return
        await wait(left)
      }
    },
    async turn() {
      const ms = pauseMs()
      if (ms > 0 && hurrying === 0) await wait(Math.max(ms, MIN_PAUSE_MS))
    },
    hurry() {
      hurrying += 1
      current?.abort()
      return () => {
        hurrying -= 1
      }
    },
  }
}
