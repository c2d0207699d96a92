/**
 * Prints the notes (the operator's reasons for what it does) and deadlines that `kobe plan` and `kobe explain` show,
 * and defines the arguments of both commands.
 */

import { shortDuration } from '../../base/short-duration.ts'
import { someOf } from '../../base/some-of.ts'
import type { Answer } from '../../client/api.ts'
import type { ArgumentDefinition } from '../define-command.ts'
import { clockTime } from './live/elapsed.ts'
import type { Output } from './output.ts'

type PlannerNote = Answer<'planPool'>['notes'][number]

export function printNotes(output: Output, notes: readonly PlannerNote[], details: boolean): void {
  const shown = shownNotes(notes, details)
  output.section(
    ['REASON', 'OBJECT', 'MESSAGE'],
    shown.map(({ reason, about = '-', message }) => [reason, about, message]),
  )
}

const withObjects = (text: string, names: readonly string[]): string =>
  names.length === 0 ? text : `${text} (${someOf(names)})`

/**
 * Prints each distinct message once, followed by the objects that it is about. `told` lists the reasons that the caller
 * has already explained; a note with such a reason is printed only if it names an object.
 */
export function printCauses(
  output: Output,
  notes: readonly PlannerNote[],
  told: readonly (string | undefined)[],
  describe = ({ reason, message }: PlannerNote): string => `${reason}: ${message}`,
): void {
  const untold = notes.filter(({ reason, about }) => about !== undefined || !told.includes(reason))
  const byMessage = Map.groupBy(untold, (note) => describe(note))
  if (byMessage.size > 0) output.line()
  for (const [text, same] of byMessage) {
    const objects = same.map(({ about = '' }) => about).filter((name) => !text.includes(name))
    const { at, level } = same[0] ?? {}
    const label = at === undefined ? '- ' : `${clockTime(at, Date.now())}  `
    output.wrap(label, withObjects(text, objects), level === 'Warning' ? 'busy' : 'plain')
  }
}

/** Returns the notes to show. Notes of level Debug are included only if `details` is true. */
export const shownNotes = (notes: readonly PlannerNote[], details: boolean): PlannerNote[] =>
  notes.filter(({ level }) => details || level !== 'Debug')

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
