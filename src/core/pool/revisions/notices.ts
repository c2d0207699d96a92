/** What a pool says about a failed upgrade, a pause and a pin. */

import { isDeleting } from '../../../api/resource.ts'
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import type { Note } from '../../plan.ts'
import type { PartialPlan, PoolFacts } from '../facts.ts'
import { ceilingField } from '../resolve-options.ts'
import { placesTaken } from '../snapshots/room.ts'
import { hasTrial, missingCurrent } from '../target.ts'
import { currentRevision, describePause, describePin, describeReapplied, undoAdvice } from './history.ts'

/** The undo comes before any other advice. */
export function withUndo(message: string, { trial, observed, history }: PoolFacts): string {
  return trial?.undoTo === undefined
    ? message
    : `${message}; ${undoAdvice(observed.pool.metadata.name, trial.undoTo, history)}`
}

export function failedUpgrade(facts: PoolFacts): Note | undefined {
  const { trial, history, observed } = facts
  if (!trial?.isUpgrade || trial.failure === undefined) return undefined
  if (observed.specHash.state !== 'known' || isDeleting(observed.pool)) return undefined
  const message = withUndo(`revision ${history.revision} has failed: ${trial.failure}`, facts)
  return { reason: Reason.UpgradeFailed, message, level: 'Warning' }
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

/** GitOps tools must not call a manifest deployed while the pool runs something else. */
export function stalledByPin(facts: PoolFacts): Note | undefined {
  const { specHash, pool } = facts.observed
  // A pinned revision that cannot be built has a cause of its own.
  const pin = specHash.state === 'known' && !isDeleting(pool) ? pinnedPool(facts) : undefined
  return pin && { ...pin, message: `the manifest was undone, and is not in use: ${pin.message}` }
}

/** Warns once when an edit brings back what was undone, and when a pin goes with its pool. */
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

/** An edit of the gates replaces no member, so a pool without a free place has to wait for a job to use one. */
export function untestedGates(facts: PoolFacts, planned: PartialPlan): Note | undefined {
  const { proof, trial, options, observed } = facts
  if (!proof.triesGates || trial?.isUntried || hasTrial(facts, planned) || missingCurrent(facts, planned) === 0)
    return undefined
  if (placesTaken(facts, planned) < options.ceiling) return undefined
  const message = `no member can try the edited readiness gates, because the pool is at its limit of ${options.ceiling}; use a member, or raise ${ceilingField(observed.pool.spec)}`
  return { reason: Reason.GatesUntested, message, level: 'Info' }
}
