/**
 * Tells the time for usage records, and notices when the wall clock jumps.
 * - A jump ahead is followed at once, because it may be a laptop that has slept. Nobody has used the time in between.
 * - A jump back is followed at once if it undoes such a jump, and otherwise only after it has lasted for a while.
 */
import { MAX_SKEW_SECONDS } from '../../core/usage/lost-time.ts'
import { type Stop, toSeconds } from '../../core/usage/record.ts'
import type { Clock } from '../../kube/clock.ts'

/** How long a clock that has jumped may still return. Until then, the jump deletes nothing from a record. */
const TRIAL_SECONDS = 3_600

export class UsageClock {
  readonly #clock: Clock
  readonly #onJump: () => void
  /** The wall clock's lead over the monotonic one, as far as it is believed, in milliseconds. */
  #offsetMs: number
  #jumps: (Stop & { readonly noticedAt: number })[] = []
  #behindSince: number | undefined

  constructor(clock: Clock, onJump: () => void) {
    this.#clock = clock
    this.#onJump = onJump
    this.#offsetMs = clock.now() - clock.monotonic()
  }

  /** Returns the time in epoch seconds. */
  now(): number {
    const [wall, elapsed] = [this.#clock.now(), this.#clock.monotonic()]
    const [shown, steady, noticedAt] = [toSeconds(wall), toSeconds(this.#offsetMs + elapsed), toSeconds(elapsed)]
    const hasJumped = Math.abs(shown - steady) > MAX_SKEW_SECONDS
    const earliest = steady - this.#recentlySkipped() - MAX_SKEW_SECONDS
    this.#behindSince = shown < earliest ? (this.#behindSince ?? noticedAt) : undefined
    if (this.#behindSince !== undefined && noticedAt < this.#behindSince + TRIAL_SECONDS) return steady
    this.#offsetMs = wall - elapsed
    if (!hasJumped) return shown
    const kept = this.#jumps.filter(({ to }) => to <= shown)
    this.#jumps = shown > steady ? [...kept, { from: steady, to: shown, noticedAt }] : kept
    this.#onJump()
    return shown
  }

  /** The seconds by which the wall clock is behind `now`. */
  get lag(): number {
    return this.now() - toSeconds(this.#clock.now())
  }

  /** The times that the clock has jumped over. */
  get stops(): Stop[] {
    return this.#jumps.map(({ from, to }) => ({ from, to }))
  }

  /** Returns the time by which the age of entries is measured. It leaves out the jumps that may yet be undone. */
  agedAt(): number {
    return this.now() - this.#recentlySkipped()
  }

  #recentlySkipped(): number {
    const since = toSeconds(this.#clock.monotonic()) - TRIAL_SECONDS
    return this.#jumps.filter(({ noticedAt }) => noticedAt > since).reduce((sum, { from, to }) => sum + to - from, 0)
  }
}
