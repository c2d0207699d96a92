import { setImmediate } from 'node:timers/promises'
import { advance, type Steps } from '../base/steps.ts'
import type { Clock } from './clock.ts'

/** Binding a lease takes dozens of turns of the event loop, and waits this long at each. */
const SLICE_MS = 5

/** Runs a long computation without holding up leases or the renewal of the leadership. */
export async function runInSlices<Result>(clock: Pick<Clock, 'monotonic'>, steps: Steps<Result>): Promise<Result> {
  for (;;) {
    const end = clock.monotonic() + SLICE_MS
    const step = advance(steps, () => clock.monotonic() >= end)
    if (step.done) return step.value
    await (step.value ?? setImmediate())
  }
}
