/** What `kobe plan` and `kobe explain` share: a planner's notes and deadlines, and the arguments. */

import { shortDuration } from '../base/short-duration.ts'
import type { Answer } from '../client/api.ts'
import type { ArgumentDefinition } from './define-command.ts'
import type { Output } from './output.ts'

type PlannerNote = Answer<'planPool'>['notes'][number]

/** Without `details` the notes of level Debug are left out. */
export function printNotes(output: Output, notes: readonly PlannerNote[], details: boolean): void {
  const shown = notes.filter(({ level }) => details || level !== 'Debug')
  output.section(
    ['REASON', 'OBJECT', 'MESSAGE'],
    shown.map(({ reason, about = '-', message }) => [reason, about, message]),
  )
}

/** Prints the upcoming deadlines of a lease. */
export function printMoments(
  output: Output,
  { at: now, upcoming }: Pick<Answer<'planLease'>, 'at' | 'upcoming'>,
): void {
  output.section(
    ['EVENT', 'AT', 'IN', 'MEANING'],
    upcoming.map(({ kind, at, message }) => [kind, at, shortDuration(Date.parse(at) - Date.parse(now)), message]),
  )
}

/** The `<kind> <name>` arguments of `kobe plan` and `kobe explain`. */
export const SUBJECT_ARGUMENTS: readonly ArgumentDefinition[] = [
  { name: 'kind', description: 'resource type', required: true, choices: ['pool', 'lease'] },
  {
    name: 'name',
    description: 'name of the pool; id, alias or pool of the lease',
    required: true,
    complete: 'lease',
  },
]
