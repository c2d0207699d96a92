/** Measures how long a node stays in each step, or a cluster in each batch. */
import type { Clock } from '../../kube/clock.ts'

interface TimedState<T> {
  readonly name: string
  readonly state: T
  /** The time at which the state began according to an object's status, in epoch milliseconds. If undefined, the state begins now. */
  readonly since: number | undefined
}

interface FinishedState<T> {
  readonly state: T
  /** The state that followed, if any. */
  readonly next?: T
  readonly seconds: number
}

export interface Stopwatches<T> {
  /**
   * Records the current states of an owner, such as the step of each node in one operation. Returns the states that
   * have ended since the last call, with their durations.
   */
  update(owner: string, present: readonly TimedState<T>[]): readonly FinishedState<T>[]
  clear(): void
}

/** Timestamps in objects are whole seconds, so a state younger than this counts as having just begun. */
const PRECISION_MS = 2_000

export function createStopwatches<T>(clock: Pick<Clock, 'now' | 'monotonic'>): Stopwatches<T> {
  const owners = new Map<string, ReadonlyMap<string, { readonly state: T; readonly since: number }>>()
  /**
   * Converts the timestamp at which a state began to the monotonic clock. It may be well in the past if the state began
   * under another leader.
   */
  const begun = (since: number | undefined, now: number): number => {
    const ago = since === undefined ? 0 : clock.now() - since
    return ago < PRECISION_MS ? now : now - ago
  }
  return {
    update(owner, present) {
      const now = clock.monotonic()
      const before = owners.get(owner) ?? new Map()
      const kept = new Map(
        present.map(({ name, state, since }) => {
          const known = before.get(name)
          if (known?.state === state) return [name, known]
          return [name, { state, since: known === undefined ? begun(since, now) : now }]
        }),
      )
      if (kept.size === 0) owners.delete(owner)
      else owners.set(owner, kept)
      return [...before].flatMap(([name, { state, since }]) => {
        const next = kept.get(name)?.state
        return next === state ? [] : [{ state, seconds: (now - since) / 1000, ...(next === undefined ? {} : { next }) }]
      })
    },
    clear: () => owners.clear(),
  }
}
