/**
 * Declares the tests that run every hazard under the ways in which Kobe takes a node away, and prints the verdicts as a table.
 *
 * To follow one cell, or one row without the part from `under` on:
 *
 *     TRACE=1 vitest run --project integration safeguards -t 'targets pull no image under rotate, one'
 *
 * With `ACTIONS=FILE`, each cell appends its actions to that file. Compare the sorted files from before and after a refactoring.
 */

import { appendFileSync } from 'node:fs'
import { afterAll, expect, test } from 'vitest'
import type { Hazard } from './hazard.ts'
import { HAZARDS, type HazardName } from './hazards.ts'
import type { Verdict } from './judge.ts'
import { runCell } from './run-cell.ts'
import { WAYS, type WayName } from './ways.ts'

const ALL_HAZARDS = Object.keys(HAZARDS) as HazardName[]
const ALL_WAYS = Object.keys(WAYS) as WayName[]

const ROLLOUTS: readonly WayName[] = ['rollout', 'upgrade']
const RETIREMENTS: readonly WayName[] = ['retire', 'empty', 'scale']

/** Each table has a file for each of these, so that the gate has room for a part of both. A new way runs with the rotations. */
export const WAYS_BY_COMMAND = {
  maintain: ['maintain'],
  rollout: ROLLOUTS,
  retire: RETIREMENTS,
  rotate: ALL_WAYS.filter((way) => !['maintain', ...ROLLOUTS, ...RETIREMENTS].includes(way)),
} as const

/** Unlike `console.log`, this gets no heading from vitest for each line. */
function print(line: string): void {
  process.stdout.write(`${line}\n`)
}

const trace = process.env['TRACE'] ? print : undefined
const actionsFile = process.env['ACTIONS']

function printTable(
  title: string,
  ways: readonly WayName[],
  verdicts: ReadonlyMap<HazardName, ReadonlyMap<WayName, Verdict>>,
): void {
  const width = Math.max(...ALL_HAZARDS.map(({ length }) => length))
  const row = (name: string, cells: readonly string[]): string =>
    [name.padEnd(width), ...cells.map((cell) => cell.padEnd(8))].join(' ').trimEnd()
  const shown = (verdict: Verdict | undefined): string =>
    verdict === 'safe' ? verdict : (verdict?.toUpperCase() ?? '')
  const rows = [...verdicts].map(([hazard, cells]) =>
    row(
      hazard,
      ways.map((way) => shown(cells.get(way))),
    ),
  )
  const all = [...verdicts.values()].flatMap((cells) => [...cells.values()])
  const counts = [...Map.groupBy(all, (verdict) => verdict)].map(([verdict, { length }]) => `${length} ${verdict}`)
  print(['', row(title, ways), ...rows, '', counts.join(', ')].join('\n'))
}

interface Part {
  readonly ways?: readonly WayName[]
  readonly hazards?: readonly HazardName[]
  /** Chooses cells by the sum of their row and their column, so that every hazard and every way gets some. */
  readonly hasDiagonal?: (diagonal: number) => boolean
}

export function declareTable(
  width: string,
  adapt: (hazard: Hazard) => Hazard,
  { ways = ALL_WAYS, hazards = ALL_HAZARDS, hasDiagonal = () => true }: Part = {},
): void {
  const verdicts = new Map<HazardName, Map<WayName, Verdict>>()
  for (const [row, hazard] of hazards.entries())
    for (const way of ways.filter((_way, column) => hasDiagonal(row + column))) {
      if ('parts' in HAZARDS[hazard] && way !== 'maintain') continue
      const title = `${hazard} under ${way}, ${width}`
      test(title, async () => {
        trace?.(`\n${title}`)
        const { verdict, findings, result, actions } = await runCell(adapt(HAZARDS[hazard]), WAYS[way], trace)
        verdicts.set(hazard, (verdicts.get(hazard) ?? new Map()).set(way, verdict))
        if (actionsFile) appendFileSync(actionsFile, `${title}: ${actions.join('; ')}\n`)
        const why = `${findings.join('; ') || 'Nothing went wrong'}. The operation ended as ${result}`
        trace?.(`${verdict}: ${why}`)
        expect(verdict, why).toBe('safe')
      })
    }
  afterAll(() => printTable(width, ways, verdicts))
}
