/** Windows, waves and the limit of a fleet bind automatic operations only. A requested operation is the operator's override. */

import { Label } from '../../../api/v1alpha1/labels.ts'
import type { NodeOperation } from '../../../api/v1alpha1/node-operation.ts'
import { plural } from '../../../base/plural.ts'
import type { Problem } from '../limits/problem.ts'
import { succeed } from '../run/outcome.ts'
import { momentOf, type RunFacts } from '../run/run-facts.ts'
import type { Step } from '../run/step.ts'
import { fleetHold } from './fleet-limit.ts'
import { restartHold, waveHold } from './waves.ts'
import { windowHold } from './windows.ts'

export const isAutomatic = ({ metadata }: NodeOperation): boolean => metadata.labels?.[Label.automatic] === 'true'

/** Ends an operation that may start no further batch. Waiting would keep the cluster claimed and its nodes tainted for days. */
export function deferred(facts: RunFacts, other?: Problem): Step | undefined {
  const { observed, holder, now } = facts
  const { operation, cluster, earlierWaves = [] } = observed
  if (!isAutomatic(operation)) return undefined
  const hold =
    other ??
    waveHold(cluster, earlierWaves, now) ??
    windowHold(cluster, now) ??
    (operation.spec.restart && restartHold(cluster, earlierWaves, now)) ??
    fleetHold(observed)
  if (hold === undefined) return undefined
  return succeed(facts, `${plural(holder.done ?? 0, 'node')} done, the rest is deferred: ${hold.message}`, hold.reason)
}

/** Resuming from a freeze restarts the batch's clock, at any time of day. */
export const missedWindow = ({ observed: { operation, cluster }, batch, now }: RunFacts): boolean =>
  isAutomatic(operation) && windowHold(cluster, momentOf(batch?.startedAt, now)) !== undefined
