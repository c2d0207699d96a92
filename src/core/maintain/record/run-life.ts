/** Decides whether a run has ended. Silence alone does not show that, because a run that is cut off lets its commands go on. */

import { parseDuration } from '../../../api/duration.ts'
import { momentOf } from '../../nodes/state/run-facts.ts'
import { commandsThatMayRun } from '../turns/command-stage.ts'
import type { CommandRecord, RunRecord } from './record.ts'
import { isAhead } from './stored-times.ts'

/** How long a run without its API server keeps trying, at most. */
export const MAX_OUTAGE_MS = 300_000

/** What a few seconds of watching the run's Lease have shown. */
export interface LeaseSighting {
  /** The process that renews the Lease, or undefined if none does. */
  readonly live: string | undefined
  /** The process that holds the Lease without renewing it. */
  readonly silent?: { readonly holder: string; readonly lastRenewal: string | undefined } | undefined
}

export type RunLife =
  | { readonly state: 'Alive'; readonly holder: string }
  /** `Lost` is a silence that has lasted until `endsAt`, after which the run counts as ended. */
  | { readonly state: 'Silent' | 'Lost'; readonly holder: string; readonly since: number; readonly endsAt: number }
  | { readonly state: 'Ended' }

/** `before` is the previous result, from which a silence keeps its start if the Lease has no usable time. */
export function lifeOf(
  { live, silent }: LeaseSighting,
  commandTimeout: string,
  now: number,
  before?: RunLife,
): RunLife {
  if (live !== undefined) return { state: 'Alive', holder: live }
  if (silent === undefined) return { state: 'Ended' }
  const { holder, lastRenewal } = silent
  const noticedAt = before?.state === 'Silent' && before.holder === holder ? before.since : now
  const since = isAhead(lastRenewal, now) ? noticedAt : momentOf(lastRenewal, noticedAt)
  const endsAt = since + MAX_OUTAGE_MS + (parseDuration(commandTimeout) ?? 0)
  return { state: now < endsAt ? 'Silent' : 'Lost', holder, since, endsAt }
}

/** Returns the process that may still be working, or undefined if the run has ended. */
export const workerOf = (life: RunLife): string | undefined =>
  life.state === 'Alive' || life.state === 'Silent' ? life.holder : undefined

export interface RunState {
  readonly life: RunLife
  readonly record: RunRecord | undefined
  /** The process that has written the record last. */
  readonly writer: string | undefined
}

/**
 * Returns the commands that may outlast a process. `last` is the last state in which it held the Lease, and `next` is
 * the one after that.
 */
export function commandsLeftRunning(last: RunState, next: RunState): [string, CommandRecord][] {
  const holder = workerOf(last.life)
  // A silence of that length includes the time after which the process ends its commands.
  if (next.life.state === 'Lost' && next.life.holder === holder) return []
  // Whoever takes over from a silent process may change or remove its record, but cannot end its commands.
  const wasOusted = last.life.state === 'Silent' && next.writer !== holder
  const { record } = wasOusted ? last : next
  return record === undefined ? [] : commandsThatMayRun(record)
}
