/** Limits how often a status is written while only its counts and steps change, because every write goes to all watchers. */
import type { Clock } from '../../kube/clock.ts'

export interface StatusThrottle {
  /** Returns the milliseconds until the next write is allowed; 0 or less if it is allowed now. */
  waitMs(key: string): number
  written(key: string): void
  forget(key: string): void
}

export function createStatusThrottle(clock: Pick<Clock, 'monotonic'>, intervalMs: number): StatusThrottle {
  /** The monotonic time in milliseconds at which each object's status was last written, by the object's key. */
  const writtenAt = new Map<string, number>()
  return {
    waitMs: (key) => intervalMs - (clock.monotonic() - (writtenAt.get(key) ?? Number.NEGATIVE_INFINITY)),
    written: (key) => {
      writtenAt.set(key, clock.monotonic())
    },
    forget: (key) => {
      writtenAt.delete(key)
    },
  }
}
