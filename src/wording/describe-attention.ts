/** Sorts and describes the problems that need a person's attention, for both the CLI and the web page. */
import type { Answer } from '../client/operations.ts'

export type Attention = NonNullable<Answer<'getStatus'>['attention']>[number]

const RANKS: Readonly<Record<Attention['severity'], number>> = { error: 0, warning: 1, note: 2 }
const MAX_NAMED = 5

export const mostUrgentFirst = (entries: readonly Attention[]): Attention[] =>
  entries.toSorted((a, b) => RANKS[a.severity] - RANKS[b.severity] || a.name.localeCompare(b.name))

export function describeObjects({ objects }: Attention): string {
  const named = objects
    .slice(0, MAX_NAMED)
    .map(({ kind, name }, index) => (kind === objects[index - 1]?.kind ? name : `${kind} ${name}`))
  return `${named.join(', ')}${objects.length > MAX_NAMED ? ' and more' : ''}`
}
