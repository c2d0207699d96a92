/** What a pool says about a failed upgrade, a pause and a pin. */

import { isDeleting } from '../../../api/resource.ts'
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import type { Note } from '../../plan.ts'
import type { PoolFacts } from '../facts.ts'
import { describePause, describePin, undoAdvice } from './history.ts'

/** The undo comes before any other advice. */
export function withUndo(message: string, { trial, observed }: PoolFacts): string {
  return trial?.undoTo === undefined ? message : `${message}; ${undoAdvice(observed.pool.metadata.name, trial.undoTo)}`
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
