/**
 * Measures how far a change spreads if it breaks only one of many workloads. Each generated cluster has 50 workers and
 * 20 served workloads, and is restarted one node at a time. The figures are printed at the end.
 */
import { afterAll, expect, test } from 'vitest'
import { seededRandom } from '../../support/fixtures/seeded-random.ts'
import { appOf } from '../../support/safeguards/cell.ts'
import { deployment, type Hazard } from '../../support/safeguards/hazard.ts'
import { runCell } from '../../support/safeguards/run-cell.ts'
import { WAYS } from '../../support/safeguards/ways.ts'

const WORKERS = 50
const WORKLOADS = 20
const SEEDS = 20

/** The first node has no target to try pods on, and each later one tries at least one workload. */
const MOST_CHANGED = WORKLOADS + 1

const changed: number[] = []

function generate(seed: number, onEnd: (changedNodes: number) => void): Hazard {
  const random = seededRandom(seed)
  const upTo = (most: number): number => 1 + Math.floor(random() * most)
  const apps = Array.from({ length: WORKLOADS }, (_, index) => {
    const homes = Array.from({ length: upTo(4) }, () => upTo(WORKERS))
    return deployment(`app-${index}`, homes.length, { homes })
  })
  const victim = apps[upTo(WORKLOADS) - 1]!.name
  const replicated = apps.filter(({ replicas }) => replicas > 1)
  return {
    chosen: WORKERS,
    apps,
    settings: { soak: '20s' },
    begin(cell) {
      cell.onPodOnTarget((pod) => appOf(pod) === victim && cell.script(pod, { 'crash-after': '10s' }))
      cell.onEnd(() => onEnd(cell.wentDown.length))
    },
    expects: () => ({
      ends: 'stops',
      costs: MOST_CHANGED,
      keeps: Object.fromEntries(replicated.map(({ name }) => [name, 1])),
      restores: [victim],
      names: [/suspect/i, new RegExp(`default/${victim}\\b`)],
    }),
  }
}

test.for(Array.from({ length: SEEDS }, (_, index) => index + 1))('the cluster of seed %i stops early', async (seed) => {
  const { findings, result } = await runCell(
    generate(seed, (count) => changed.push(count)),
    WAYS.maintain,
  )
  expect(findings, result).toEqual([])
})

afterAll(() => {
  const sorted = changed.toSorted((a, b) => a - b)
  process.stdout.write(`changed nodes: median ${sorted[sorted.length >> 1]}, worst ${sorted.at(-1)} of ${WORKERS}\n`)
})
