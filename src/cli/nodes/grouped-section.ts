/** Prints a table of findings. If many findings are of the same kind, only a few are shown in full, and the rest by name. */
import type { CommandContext } from '../define-command.ts'

export interface FindingRow {
  /** The kind of the finding, in words. Rows with the same value are grouped, and the text is printed with their count. */
  readonly group: string
  /** The row's cells. The first one names what the finding is about. */
  readonly cells: readonly string[]
}

const MAX_RUN_LENGTH = 10
const EXAMPLES = 3
const NAMES_PER_LINE = 4

/**
 * Prints the rows, shortening each large group unless the format is `-o wide`. `mostNames` limits how many names are
 * listed for the rows of a group that are not shown.
 */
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
