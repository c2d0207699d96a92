/** Builds the dry-run plan of a Scale operation, which has a single batch. */

import type { PlannedBatch } from '../state/cluster-insight.ts'
import { missingData } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { scaleTarget } from '../targets/scale-target.ts'
import { removalBlockers } from './scale-down.ts'
import { newMachines } from './scale-up.ts'

export function previewScale(facts: RunFacts, estimateMs: number): PlannedBatch[] {
  const scale = scaleTarget(facts.observed)
  if (scale === undefined || scale.to === scale.from || missingData(facts.observed) !== undefined) return []
  const { group, from, to } = scale
  const change = `${from} -> ${to} nodes`
  if (to < from) {
    const nodes = scale.nodes.map((name) => ({ name, reasons: [`removed (${change})`], findings: [] }))
    return [{ group, nodes, waitsFor: removalBlockers(facts, scale).map(({ message }) => message), estimateMs }]
  }
  const machines = newMachines(facts, scale)
  const nodes = Array.from({ length: to - from }, (_, at) => {
    const zone = machines[at]?.zone
    return { name: `(new ${at + 1})`, reasons: [`added${zone ? ` in zone ${zone}` : ''} (${change})`], findings: [] }
  })
  return [{ group, nodes, waitsFor: [], estimateMs }]
}
