/** Runs steps in time slices, so that the event loop can serve other clients in between. */
import { setImmediate } from 'node:timers/promises'
import { advance, type Steps } from '../../base/steps.ts'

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

/**
 * Runs the steps without a pause when they are quick, else over several turns. `onResume` may throw to abandon them.
 * @param start starts each turn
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
