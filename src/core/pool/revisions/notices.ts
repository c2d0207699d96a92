/** Builds the notices and Events with which a pool reports a failed upgrade, a pause, a pin or untested readiness gates. */

import { isDeleting } from '../../../api/resource.ts'
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import type { Note } from '../../plan.ts'
import { describeAddon } from '../addon-workloads.ts'
import type { PartialPlan, PoolFacts } from '../facts.ts'
import { ceilingField } from '../resolve-options.ts'
import { placesTaken } from '../snapshots/room.ts'
import { hasTrial, missingCurrent } from '../target.ts'
import { currentRevision, describePause, describePin, describeReapplied, undoAdvice } from './history.ts'

/**
 * Appends the suggestion to run `kobe pool undo` to a message, if the current template is on trial and there is a
 * revision to return to.
 */
export function withUndo(message: string, { trial, observed, history }: PoolFacts): string {
  return trial?.undoTo === undefined
    ? message
    : `${message}; ${undoAdvice(observed.pool.metadata.name, trial.undoTo, history)}`
}

/** Reports that the current revision has failed, whether it is an upgrade or the pool's first template. */
export function failedRevision(facts: PoolFacts): Note | undefined {
  const { trial, history, observed } = facts
  if (trial?.failure === undefined) return undefined
  if (observed.specHash.state !== 'known' || isDeleting(observed.pool)) return undefined
  const message = withUndo(`revision ${history.revision} has failed: ${trial.failure}`, facts)
  return { reason: trial.isUpgrade ? Reason.UpgradeFailed : Reason.TemplateFailed, message, level: 'Warning' }
}

/**
 * Reports that no template of the pool has worked yet, which keeps GitOps tools from reporting a new pool as deployed.
 * A pool that has no reason to try its template is not held.
 */
export function unprovenPool(facts: PoolFacts): Note | undefined {
  const { trial } = facts
  const failed = trial?.first || !trial?.isUpgrade ? failedRevision(facts) : undefined
  if (failed !== undefined || !trial?.first || trial.isUntried) return failed
  const message = trial.workload
    ? describeAddon(trial.workload)
    : 'no member has been Ready with its addons started yet'
  return { reason: Reason.TemplateUnproven, message, level: 'Info' }
}

export function pausedPool({ observed, history }: PoolFacts): Note | undefined {
  const message = describePause(observed.pool.metadata.name, history)
  if (message === undefined) return undefined
  return { reason: Reason.UpgradePaused, message, level: history.pause?.problem ? 'Warning' : 'Info' }
}

export function pinnedPool({ observed, history }: PoolFacts): Note | undefined {
  const message = describePin(observed.pool.metadata.name, history)
  return message === undefined ? undefined : { reason: Reason.Pinned, message, level: 'Info' }
}

/**
 * Returns the cause that makes a pinned pool Stalled, so that GitOps tools do not report the manifest as deployed while
 * the pool runs an earlier revision.
 */
export function stalledByPin(facts: PoolFacts): Note | undefined {
  const { specHash, pool } = facts.observed
  // If the spec hash is unknown, the pinned revision cannot be built, and that is reported as a separate cause.
  const pin = specHash.state === 'known' && !isDeleting(pool) ? pinnedPool(facts) : undefined
  return pin && { ...pin, message: `the manifest was undone, and is not in use: ${pin.message}` }
}

/**
 * Warns once when an edit brings back a change that was undone, and warns when a pinned pool is being deleted, because
 * the pin is lost with it.
 */
export function endOfPinNotes({ observed: { pool }, history }: PoolFacts): Note[] {
  if (history.pin !== undefined && isDeleting(pool)) {
    const message = `the pin of revision ${history.revision} is deleted with the pool; if the pool is created again from this manifest, jobs get the undone revision ${history.pin.from}`
    return [{ reason: Reason.PinLost, message, level: 'Warning' }]
  }
  const current = currentRevision(history)
  if (current?.reapplied === undefined || pool.status === undefined || current.number === pool.status.revision)
    return []
  const undo = undoAdvice(pool.metadata.name, pool.status.revision ?? 0, history)
  const message = `${describeReapplied(current.number, current.reapplied)}; ${undo}`
  return [{ reason: Reason.UndoneChangeReapplied, message, level: 'Warning' }]
}

/**
 * Reports that edited readiness gates cannot be tried because the pool is at its member limit. Editing the gates
 * replaces no member, so the edit itself makes no room for a new one.
 */
export function untestedGates(facts: PoolFacts, planned: PartialPlan): Note | undefined {
  const { proof, trial, options, observed } = facts
  if (!proof.triesGates || trial?.isUntried || hasTrial(facts, planned) || missingCurrent(facts, planned) === 0)
    return undefined
  if (placesTaken(facts, planned) < options.ceiling) return undefined
  const message = `no member can try the edited readiness gates, because the pool is at its limit of ${options.ceiling}; use a member, or raise ${ceilingField(observed.pool.spec)}`
  return { reason: Reason.GatesUntested, message, level: 'Info' }
}
