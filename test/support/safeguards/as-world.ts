/** Lets a cell of the table serve as the world in which a planted defect is searched for. */

import type { Exploration } from '../../explore/engine/model.ts'
import { HAZARDS, type HazardName } from './hazards.ts'
import { runCell } from './run-cell.ts'
import { WAYS, type WayName } from './ways.ts'

/** Runs the cell with this title, such as `nothing is wrong under rotate`. A cell has a single course, which counts as one state. */
export async function exploreCell(model: string): Promise<Exploration> {
  const [hazard = '', way = ''] = model.split(' under ')
  if (!(hazard in HAZARDS && way in WAYS)) throw new RangeError(`there is no cell ${model}`)
  const startedAt = performance.now()
  const trace: string[] = []
  const { verdict, findings } = await runCell(HAZARDS[hazard as HazardName], WAYS[way as WayName], (line) =>
    trace.push(line),
  )
  return {
    ...{ model, states: 1, transitions: trace.length, depth: trace.length, restingStates: 1, complete: true },
    violations: findings.map((message) => ({ rule: verdict, message, trace })),
    converges: verdict === 'safe',
    milliseconds: performance.now() - startedAt,
  }
}
