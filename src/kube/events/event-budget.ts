/** Per-object rate limit for Events, so that one object in a loop cannot fill the store. */
import type { Clock } from '../clock.ts'

const REFILL_MS = 300_000
/** Objects to track; the least recently used is evicted. */
const MAX_OBJECTS = 4096

interface Budget {
  readonly left: number
  readonly at: number
}

/** Returns a function that takes one token from an object's budget and reports whether there was one. */
export function createEventBudget(clock: Clock, burst: number): (subject: string) => boolean {
  const budgets = new Map<string, Budget>()
  return (subject) => {
    const now = clock.monotonic()
    const held = budgets.get(subject) ?? { left: burst, at: now }
    const left = Math.min(burst, held.left + (now - held.at) / REFILL_MS)
    const isAllowed = left >= 1
    budgets.delete(subject)
    budgets.set(subject, { left: isAllowed ? left - 1 : left, at: now })
    const oldest = budgets.keys().next()
    if (budgets.size > MAX_OBJECTS && !oldest.done) budgets.delete(oldest.value)
    return isAllowed
  }
}
