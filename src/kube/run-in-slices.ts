import { setImmediate } from 'node:timers/promises'
import { advance, type Steps } from '../base/steps.ts'
import type { Clock } from './clock.ts'

/**
 * How long a computation runs before it yields to the event loop. It must be short, because binding a lease takes
 * dozens of turns of the event loop, and each may be delayed by one slice.
 */
const SLICE_MS = 5

/**
 * Runs a long computation in short slices, and yields to the event loop between them, so that it delays neither leases
 * nor leader election.
 */
export async function runInSlices<Result>(
  clock: Pick<Clock, 'monotonic'>,
  steps: Steps<Result>,
  afterSlice?: () => void,
): Promise<Result> {
  for (;;) {
    const end = clock.monotonic() + SLICE_MS
    const step = advance(steps, () => clock.monotonic() >= end)
    if (step.done) return step.value
    afterSlice?.()
    await (step.value ?? setImmediate())
  }
}
