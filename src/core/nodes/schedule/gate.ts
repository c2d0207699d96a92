/**
 * Applies maintenance windows, waves and the fleet's limit to automatic operations. An operation that a user has
 * requested ignores them.
 */

import { plural } from '../../../base/plural.ts'
import { isAutomatic } from '../state/operation.ts'
import { succeed } from '../state/outcome.ts'
import type { Problem } from '../state/problem.ts'
import { momentOf, type RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import { fleetHold } from './fleet-limit.ts'
import { restartHold, waveHold } from './waves.ts'
import { windowHold } from './windows.ts'

/**
 * Ends an automatic operation that may start no further batch, and defers its remaining nodes. Waiting instead would
 * keep the cluster locked and its nodes tainted for days.
 */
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

/**
 * Returns true if an automatic operation's batch started outside a maintenance window. That can happen after a freeze,
 * because resuming resets the batch's start time at any time of day.
 */
export const missedWindow = ({ observed: { operation, cluster }, batch, now }: RunFacts): boolean =>
  isAutomatic(operation) && windowHold(cluster, momentOf(batch?.startedAt, now)) !== undefined
