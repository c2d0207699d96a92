/**
 * Chooses the files that the gate runs beside its fixed set. A file without a current pass is called for, and is taken if the gate still
 * fits its budget. The files are offered in this order, and the cheaper one first where that leaves a tie:
 *
 * 1. The test files that the latest change has edited.
 * 2. The cheapest file of each suite that guards a path of that change, so that a wide change leaves no area out.
 * 3. The other files of those suites, in the order of the table.
 * 4. The cheapest file of each other suite, and then the rest.
 */
import { BUDGET_SECONDS, costOf, estimateSeconds } from './budget.ts'
import { ciPhases, filesOutsideGate } from './phases.ts'
import { SUITES } from './suites.ts'
import type { Times } from './times.ts'

export interface Selection {
  /** The most urgent one comes first. */
  readonly added: readonly string[]
  /** These are called for too, but do not fit. */
  readonly leftOut: readonly string[]
  /** The estimate for the whole gate, with `npm test`. */
  readonly seconds: number
}

function byUrgency(cheapestFirst: readonly string[], changed: readonly string[]): string[] {
  const { touched = [], others = [] } = Object.groupBy(SUITES, ({ guards }) =>
    changed.some(guards) ? 'touched' : 'others',
  )
  return [
    ...new Set([
      ...cheapestFirst.filter((file) => changed.includes(file)),
      ...touched.flatMap(({ has }) => cheapestFirst.find(has) ?? []),
      ...touched.flatMap(({ has }) => cheapestFirst.filter(has)),
      ...others.flatMap(({ has }) => cheapestFirst.find(has) ?? []),
      ...cheapestFirst,
    ]),
  ]
}

/** `changed` only orders the files, so a history that Git cannot compare with calls for the same ones. */
export function selectFiles(
  isCalledFor: (file: string) => boolean,
  changed: readonly string[],
  times: Times,
): Selection {
  const phases = ciPhases()
  const costs = new Map(phases.flat().flatMap((stage) => stage.files.map((file) => [file, costOf(file, stage, times)])))
  const outside = new Set(filesOutsideGate())
  const calledFor = [...outside].filter(isCalledFor).sort((a, b) => (costs.get(a) ?? 0) - (costs.get(b) ?? 0))
  const added: string[] = []
  const leftOut: string[] = []
  for (const file of byUrgency(calledFor, changed)) {
    const fits = estimateSeconds(phases, times, outside.difference(new Set([...added, file]))) <= BUDGET_SECONDS
    if (fits) added.push(file)
    else leftOut.push(file)
  }
  return { added, leftOut, seconds: estimateSeconds(phases, times, outside.difference(new Set(added))) }
}
