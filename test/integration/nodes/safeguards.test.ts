/**
 * Runs every hazard under every way in which Kobe takes a node away, and prints the verdicts as a table.
 *
 * To follow one cell, or one row without the part from `under` on:
 *
 *     TRACE=1 vitest run --project integration safeguards -t 'targets pull no image under rotate'
 */
import { afterAll, expect, test } from 'vitest'
import { HAZARDS, type HazardName } from '../../support/safeguards/hazards.ts'
import type { Verdict } from '../../support/safeguards/judge.ts'
import { runCell } from '../../support/safeguards/run-cell.ts'
import { WAYS, type WayName } from '../../support/safeguards/ways.ts'

const hazards = Object.keys(HAZARDS) as HazardName[]
const ways = Object.keys(WAYS) as WayName[]
const verdicts = new Map<HazardName, Map<WayName, Verdict>>()

/** Unlike `console.log`, this gets no heading from vitest for each line. */
function print(line: string): void {
  process.stdout.write(`${line}\n`)
}

const trace = process.env['TRACE'] ? print : undefined

for (const hazard of hazards)
  for (const way of ways)
    test(`${hazard} under ${way}`, async () => {
      trace?.(`\n${hazard} under ${way}`)
      const { verdict, findings, result } = await runCell(HAZARDS[hazard], WAYS[way], trace)
      verdicts.set(hazard, (verdicts.get(hazard) ?? new Map()).set(way, verdict))
      const why = `${findings.join('; ') || 'Nothing went wrong'}. The operation ended as ${result}`
      trace?.(`${verdict}: ${why}`)
      expect(verdict, why).toBe('safe')
    })

afterAll(() => {
  const width = Math.max(...hazards.map(({ length }) => length))
  const row = (title: string, cells: readonly string[]): string =>
    [title.padEnd(width), ...cells.map((cell) => cell.padEnd(8))].join(' ').trimEnd()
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
  print(['', row('', ways), ...rows, '', counts.join(', ')].join('\n'))
})
