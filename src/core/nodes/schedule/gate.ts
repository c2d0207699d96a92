/** Windows, waves and the limit of a fleet bind automatic operations only. A requested operation is the operator's override. */

import { plural } from '../../../base/plural.ts'
import { isAutomatic } from '../state/operation.ts'
import { succeed } from '../state/outcome.ts'
import type { Problem } from '../state/problem.ts'
import { momentOf, type RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import { fleetHold } from './fleet-limit.ts'
import { restartHold, waveHold } from './waves.ts'
import { windowHold } from './windows.ts'

/** Ends an operation that may start no further batch. Waiting would keep the cluster claimed and its nodes tainted for days. */
export function deferred(facts: RunFacts, other?: Problem): Step | undefined {
  const { observed, lock, now } = facts
  const { operation, cluster, earlierWaves = [] } = observed
  if (!isAutomatic(operation)) return undefined
  const hold =
    other ??
    waveHold(cluster, earlierWaves, now) ??
    windowHold(cluster, now) ??
    (operation.spec.restart && restartHold(cluster, earlierWaves, now)) ??
    fleetHold(observed)
  if (hold === undefined) return undefined
  return succeed(facts, `${plural(lock.done ?? 0, 'node')} done, the rest is deferred: ${hold.message}`, hold.reason)
}

/** Resuming from a freeze restarts the batch's clock, at any time of day. */
export const missedWindow = ({ observed: { operation, cluster }, batch, now }: RunFacts): boolean =>
  isAutomatic(operation) && windowHold(cluster, momentOf(batch?.startedAt, now)) !== undefined
