import { setTimeout as delay } from 'node:timers/promises'
import { WaitTimeoutError } from '../support/run.ts'

/** Polls a condition; fails with its description when the deadline passes. */
export async function untilTrue(condition: () => Promise<boolean>, what: string, deadlineMs: number): Promise<void> {
  const end = performance.now() + deadlineMs
  while (!(await condition())) {
    if (performance.now() > end) throw new WaitTimeoutError(`after ${deadlineMs} ms it is not the case that ${what}`)
    // Poll less often when the deadline is long.
    await delay(Math.max(10, deadlineMs / 2000))
  }
}
