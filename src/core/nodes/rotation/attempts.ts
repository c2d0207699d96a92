/**
 * Decides when automatic mode may start its next operation. The attempts are recorded in the cluster's status, because
 * a deleted operation would leave no trace. The record starts afresh when the target (the desired version and settings)
 * changes.
 */

import { formatTimestamp } from '../../../api/timestamp.ts'
import type { NodeOperation } from '../../../api/v1alpha1/node-operation.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { PolicyStatus } from '../../../api/v1alpha1/rotation-policy.ts'
import { backoffMs } from '../../../base/backoff.ts'
import { fnv1a64 } from '../../../base/fnv.ts'
import type { Hold } from '../schedule/windows.ts'
import { hasEnded, isAutomatic, reasonOf } from '../state/operation.ts'
import { settingsDrift } from '../state/out-of-date.ts'
import { missingData } from '../state/problem.ts'
import { momentOf } from '../state/run-facts.ts'
import type { RotationObserved } from './model.ts'

const MINUTE_MS = 60_000
const PAUSE_MS = { success: MINUTE_MS, cancel: 1440 * MINUTE_MS }
const FAILURE_BACKOFF = { baseMs: 10 * MINUTE_MS, maxMs: 360 * MINUTE_MS }

export type Attempts = Pick<PolicyStatus, 'target' | 'targetSince' | 'attempt'>

/**
 * Returns the name of the operation for the current attempt, or for the next if `ahead` is 1. The name is
 * deterministic, so a crash between creating an operation and recording it cannot lead to a second one.
 */
export const attemptName = ({ target, targetSince, attempt }: Attempts, ahead: 0 | 1): string =>
  `auto-${fnv1a64(targetSince + target).slice(0, 10)}-${(attempt?.number ?? 0) + ahead}`

/** Returns the record of the current attempt, updated if its operation has appeared, ended or been deleted. */
export function trackAttempt(observed: RotationObserved, attempts: Attempts, now: number): Attempts['attempt'] {
  const { operations } = observed
  const { attempt } = attempts
  const { number = 0, failures = 0 } = attempt ?? {}
  const find = (ahead: 0 | 1) => operations.find(({ metadata }) => metadata.name === attemptName(attempts, ahead))
  if (find(1) !== undefined) return { number: number + 1, failures }
  if (attempt === undefined || attempt.retryAt !== undefined) return attempt
  const operation = find(0)
  if (operation !== undefined) return endOf(observed, operation, attempt, now) ?? attempt
  return {
    ...attempt,
    retryAt: formatTimestamp(now + PAUSE_MS.cancel),
    result: `${attemptName(attempts, 0)} was deleted`,
  }
}

/**
 * Returns the record of an attempt whose operation has ended, or undefined while the operation runs. After a failure
 * with `SettingsNotTaken`, the record includes a digest of the machines' settings, so the result is also undefined
 * while those cannot be read.
 */
function endOf(
  observed: RotationObserved,
  operation: NodeOperation,
  { number, failures }: NonNullable<Attempts['attempt']>,
  now: number,
): Attempts['attempt'] {
  if (!hasEnded(operation)) return undefined
  const ended = { number, ...pauseAfter(operation, failures, now) }
  if (reasonOf(operation) !== NodeReason.SettingsNotTaken) return ended
  return missingData(observed) === undefined ? { ...ended, reading: readingOf(observed) } : undefined
}

/**
 * Returns a digest of the distinct ways in which machines differ from their groups' settings. It does not depend on
 * which or how many nodes differ.
 */
function readingOf({ cluster, members }: RotationObserved): string {
  const wanted = new Map(cluster.spec.nodeGroups.map(({ name, settings }) => [name, settings]))
  const differences = members.flatMap(({ group, machine }) => settingsDrift(machine?.settings, wanted.get(group) ?? {}))
  return fnv1a64([...new Set(differences)].sort().join('\n'))
}

/**
 * Blocks further attempts after one failed with `SettingsNotTaken`, until the desired or the reported settings change.
 * A provider that accepts a setting and reports another, perhaps in another spelling, would do so again after every
 * restart.
 */
export function futileHold(observed: RotationObserved, { attempt }: Attempts): Hold | undefined {
  if (attempt?.reading === undefined || attempt.reading !== readingOf(observed)) return undefined
  const message = `${attempt.result}; there is no further attempt until the settings, or what the provider reports, change`
  return { reason: NodeReason.SettingsNotTaken, message }
}

function pauseAfter({ metadata, status = {} }: NodeOperation, earlierFailures: number, now: number) {
  const { phase, counts, message, finishedAt } = status
  const pause = (ms: number, failures: number) => ({
    failures,
    retryAt: formatTimestamp(momentOf(finishedAt, now) + ms),
    result: `${metadata.name} ended as ${phase} (${message?.slice(0, 512)})`,
  })
  if (phase === 'Cancelled') return pause(PAUSE_MS.cancel, earlierFailures)
  if (phase === 'Superseded' || (phase === 'Succeeded' && counts?.done)) return pause(PAUSE_MS.success, 0)
  return pause(backoffMs(earlierFailures + 1, FAILURE_BACKOFF), earlierFailures + 1)
}

export function backoffHold(observed: RotationObserved, attempts: Attempts, now: number): Hold | undefined {
  const requested = lastRequested(observed, attempts)
  const { retryAt, result } = (requested ? pauseAfter(requested, 0, now) : attempts.attempt) ?? {}
  const until = momentOf(retryAt, now)
  if (until <= now) return undefined
  return { reason: NodeReason.RetryBackoff, message: `${result}; the next attempt waits until ${retryAt}`, until }
}

/**
 * Returns the cluster's last operation if a user requested it for the current target. Its outcome delays automatic mode
 * too, because automatic mode would otherwise redo at once what the user has just cancelled.
 */
function lastRequested(
  { cluster, operations }: RotationObserved,
  { targetSince }: Attempts,
): NodeOperation | undefined {
  const { uid, finishedAt = '' } = cluster.status?.lastOperation ?? {}
  const last = operations.find(({ metadata }) => metadata.uid === uid)
  if (last === undefined || isAutomatic(last) || finishedAt < targetSince) return undefined
  return last.spec.type === 'Rollout' || last.spec.type === 'Upgrade' ? last : undefined
}
