/**
 * Runs long work, written as a generator of steps, in time slices called turns, so that the event loop can serve other
 * clients in between.
 */
import { setImmediate } from 'node:timers/promises'
import { advance, type Steps } from '../../base/steps.ts'

/** The length of a time slice. Other clients wait about this long for each large request in progress, or longer if one step is slow. */
const TURN_MS = 10

/** Starts a time slice. The returned function says whether it is used up. */
export function startTurn(): () => boolean {
  const end = performance.now() + TURN_MS
  return () => performance.now() >= end
}

/** Resolves after pending I/O has been served. */
export async function nextTurn(): Promise<void> {
  // Two immediates are needed. One that is set from an I/O callback runs before the event loop polls for I/O again, and
  // only the second runs after that.
  await setImmediate()
  await setImmediate()
}

/**
 * Runs the steps to their end, pausing for other clients whenever a time slice is used up or a step awaits a promise.
 * `onResume` is called after each pause, and may throw to abandon the steps.
 * @param start starts a time slice, and returns a function that says when it is used up.
 */
export async function inTurns<T>(
  steps: Steps<T>,
  onResume?: (hasWaited: boolean) => void,
  start = startTurn,
): Promise<T> {
  for (;;) {
    const step = advance(steps, start())
    if (step.done === true) return step.value
    await (step.value ?? nextTurn())
    onResume?.(step.value !== undefined)
  }
}
