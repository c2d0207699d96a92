/** Long work is split into steps, so that the event loop can serve other clients in between. */
import { setImmediate } from 'node:timers/promises'

/** Work that may be paused at each `yield`. What it read before a pause may have changed after it. */
export type Steps<T = void> = Generator<void, T>

/** The length of a time slice. Other clients wait up to this long for each large request in progress. */
const TURN_MS = 10

/** Starts a time slice. The returned function says whether it is used up. */
export function startTurn(): () => boolean {
  const end = performance.now() + TURN_MS
  return () => performance.now() >= end
}

/** Resolves after pending I/O has been served. */
export async function nextTurn(): Promise<void> {
  // An immediate that is set from an I/O callback runs before the loop polls again; the second one cannot.
  await setImmediate()
  await setImmediate()
}

/** Runs the steps without a pause when they are quick, else over several turns. `onResume` may throw to abandon them. */
export async function inTurns<T>(steps: Steps<T>, onResume?: () => void): Promise<T> {
  for (;;) {
    const step = advance(steps, startTurn())
    if (step.done === true) return step.value
    await nextTurn()
    onResume?.()
  }
}

/** Runs at least one step, and more until they end or the turn is over. */
export function advance<T>(steps: Steps<T>, isOver: () => boolean): IteratorResult<void, T> {
  for (;;) {
    const step = steps.next()
    if (step.done === true || isOver()) return step
  }
}

/** Runs all steps synchronously, without yielding to the event loop. */
export function atOnce<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
  }
}

/** Ends a step: `const result = yield* step(work())`. */
export function* step<T>(result: T): Steps<T> {
  yield
  return result
}
