/** Prints a table of findings, in which a long run of equal ones is reduced to examples and names. */
import type { CommandContext } from '../define-command.ts'

export interface FindingRow {
  /** What equal findings have in common, in words. */
  readonly group: string
  /** The first cell names what the finding is about. */
  readonly cells: readonly string[]
}

const MAX_RUN_LENGTH = 10
const EXAMPLES = 3
const NAMES_PER_LINE = 4

/** `mostNames` limits the names after each group's examples. `-o wide` prints every row. */
export function printGrouped(
  { output, format }: CommandContext,
  header: readonly string[],
  rows: readonly FindingRow[],
  mostNames = Number.POSITIVE_INFINITY,
): void {
  const runs = [...Map.groupBy(rows, ({ group }) => group)]
    .filter(([, equal]) => format !== 'wide' && equal.length > MAX_RUN_LENGTH)
    .map(([group, equal]) => ({ group, rest: equal.slice(EXAMPLES) }))
  const hidden = new Set(runs.flatMap(({ rest }) => rest))
  output.section(
    header,
    rows.filter((row) => !hidden.has(row)).map(({ cells }) => cells),
  )
  for (const { group, rest } of runs) {
    const names = [...new Set(rest.map(({ cells }) => cells[0]))]
    const shown = names.length > mostNames ? [...names.slice(0, mostNames), '...'] : names
    output.line(`and ${rest.length} more (${group}), which -o wide prints in full:`)
    for (let at = 0; at < shown.length; at += NAMES_PER_LINE)
      output.line(`  ${shown.slice(at, at + NAMES_PER_LINE).join(', ')}`)
  }
}
