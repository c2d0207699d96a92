/** Tells the user how far a plan is, which takes many seconds in a large cluster. */

import type { Steps } from '../../base/steps.ts'
import type { Predicting } from '../../core/nodes/preview/predict-batches.ts'
import type { Clock } from '../../kube/clock.ts'
import { runInSlices } from '../../kube/run-in-slices.ts'

const FIRST_REPORT_MS = 2_000
const REPORT_MS = 10_000

/** Runs a plan in slices, and reports its progress after two seconds and then every ten. */
export async function planInSlices<T>(
  clock: Clock,
  plan: (progress: Predicting['progress']) => Steps<T>,
  say: ((text: string) => void) | undefined,
): Promise<T> {
  const progress = { planned: 0, total: 0 }
  let reportAt = clock.monotonic() + FIRST_REPORT_MS
  return await runInSlices(clock, plan(progress), () => {
    if (clock.monotonic() < reportAt) return
    say?.(`planning: ${progress.planned} of ${progress.total} nodes`)
    reportAt = clock.monotonic() + REPORT_MS
  })
}
