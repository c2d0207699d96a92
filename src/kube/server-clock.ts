/** A clock that shows an API server's time, so that times from this process can be compared with those in the server's objects. */

import { type Clock, systemClock } from './clock.ts'

export interface ServerClock extends Clock {
  /** Converts a reading of this machine's clock to the server's time. */
  fromLocal(epochMs: number): number
  /** Call it when a request is sent, and call its result with the `Date` header of the response. */
  timeRequest(): (date: string | undefined) => void
}

/** A `Date` header has whole seconds, and a busy server may take it from a cache for a little longer. */
const MAX_HEADER_AGE_MS = 1_500

/**
 * Returns a clock that shows the local time until a response contradicts it. It is then set to the earliest time that
 * the response allows, so that later responses only move it forward.
 */
export function createServerClock(local: Clock = systemClock): ServerClock {
  let offset = 0
  return {
    now: () => local.now() + offset,
    monotonic: () => local.monotonic(),
    after: (ms, signal) => local.after(ms, signal),
    setTimer: (ms, fn) => local.setTimer(ms, fn),
    fromLocal: (epochMs) => epochMs + offset,
    timeRequest() {
      const [wall, monotonic] = [local.now(), local.monotonic()]
      return (date) => {
        const now = local.now()
        // The larger time counts, because the monotonic clock stops while a machine is suspended.
        const tookMs = Math.max(now - wall, local.monotonic() - monotonic)
        const earliest = Date.parse(date ?? '') - now
        if (offset < earliest || offset > earliest + MAX_HEADER_AGE_MS + tookMs) offset = earliest
      }
    },
  }
}
