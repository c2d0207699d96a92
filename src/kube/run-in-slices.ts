import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Steps } from '../base/steps.ts'
import type { Clock } from './clock.ts'

/** Binding a lease takes dozens of turns of the event loop, and waits this long at each. */
const SLICE_MS = 5

/** Runs a long computation without holding up leases or the renewal of the leadership. */
export async function runInSlices<Result>(clock: Pick<Clock, 'monotonic'>, steps: Steps<Result>): Promise<Result> {
  for (let since = clock.monotonic(); ; ) {
    const step = steps.next()
    if (step.done) return step.value
    if (clock.monotonic() - since < SLICE_MS) continue
    await nextTurn()
    since = clock.monotonic()
  }
}
