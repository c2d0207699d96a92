/** Prints a planner's notes. */

import { shortDuration } from '../base/short-duration.ts'
import type { Answer } from '../client/api.ts'
import type { Output } from './output.ts'

type PlannerNote = Answer<'planPool'>['notes'][number]

/** Without `details` the notes of level Debug are left out. */
export function printNotes(output: Output, notes: readonly PlannerNote[], details: boolean): void {
  const shown = notes.filter(({ level }) => details || level !== 'Debug')
  if (shown.length === 0) return
  output.line()
  output.table(
    ['WHY', 'ABOUT', 'NOTE'],
    shown.map(({ reason, about = '-', message }) => [reason, about, message]),
  )
}

/** Prints the upcoming deadlines of a lease. */
export function printMoments(
  output: Output,
  { at: now, upcoming }: Pick<Answer<'planLease'>, 'at' | 'upcoming'>,
): void {
  if (upcoming.length === 0) return
  output.line()
  output.table(
    ['AHEAD', 'AT', 'IN', 'MEANING'],
    upcoming.map(({ kind, at, message }) => [kind, at, shortDuration(Date.parse(at) - Date.parse(now)), message]),
  )
}
