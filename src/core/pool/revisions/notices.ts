/** What a pool says about a failed upgrade, a pause and a pin. */

import { isDeleting } from '../../../api/resource.ts'
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import type { Note } from '../../plan.ts'
import type { PoolFacts } from '../facts.ts'
import type { History } from './history.ts'
import { undoAdvice } from './history.ts'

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

export function describePause(pool: string, { pause, revision }: History): string | undefined {
  if (pause === undefined) return undefined
  const waiting = revision === pause.revision ? 'edits wait' : `revision ${revision} waits`
  return pause.problem === undefined
    ? `the pool serves revision ${pause.revision}, and ${waiting} for \`kobe pool resume ${pool}\``
    : `the pool serves revision ${revision}, because revision ${pause.revision} cannot be built: ${pause.problem}`
}

export function describePin(pool: string, { pin, revision }: History): string | undefined {
  return (
    pin && `the pool uses revision ${revision} until its template changes, or until \`kobe pool undo ${pool} --clear\``
  )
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
