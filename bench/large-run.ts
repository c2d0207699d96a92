/**
 * The processor time and memory of `kobe node check`, `maintain` and `retire` at real size, beside a program that only lists the same nodes
 * and pods. It exits with 1 if a figure misses its bound. It needs Linux.
 *
 *   npm run bench -- large-run [--part sizes|clusters|operator]
 *   npm run bench -- large-run --nodes N [--pods-per-node 30] [--shape full|repelling] [--short]
 *
 * With `--nodes`, it measures only that size, and `--short` ends the run at its first eviction. Processor time varies by
 * a third on a shared machine, so below 2,000 nodes each figure is the least of three tries, or of `--tries N`.
 */
import { parseArgs } from 'node:util'
import { ROOT } from '../test/support/run.ts'
import { bundle, openBaseline } from './support/baseline.ts'
import { compareWithBaseline } from './support/beside-baseline.ts'
import type { Shape } from './support/large-cluster/workloads.ts'
import { type Figures, measureCommands, measureSmallClusters } from './support/large-run/measure.ts'

const BASELINE = 'e455a30f'
const AGAINST_BARE_LIST = {
  check: { bound: 2.5, goal: 1.5 },
  dryRun: { bound: 2.5, goal: 1.5 },
  firstEviction: { bound: 2, goal: 1.25 },
}
const GROWTH = { bound: 12, goal: 10 }
const SHARE_OF_A_CORE = { bound: 0.05, goal: 0.02 }
const PEAK_MIB = { bound: 768 }
const AGAINST_BASELINE = { bound: 0.5, goal: 0.25 }

const text = { type: 'string' } as const
const options = {
  nodes: text,
  'pods-per-node': text,
  shape: text,
  part: text,
  tries: text,
  short: { type: 'boolean' },
} as const
const { values } = parseArgs({ options })
const sizes: Record<number, Figures> = {}
const verdicts: { measure: string; value: number; bound: number; goal?: number; ok: boolean }[] = []

function judge(measure: string, exact: number, limits: { bound: number; goal?: number }): void {
  verdicts.push({ measure, value: Math.round(exact * 1000) / 1000, ...limits, ok: exact <= limits.bound })
}

const secondsOf = (nodes: number, name: string): number => sizes[nodes]?.[name]?.cpuSeconds ?? Number.NaN

async function measureSize(nodes: number, isWhole: boolean): Promise<void> {
  const pods = nodes * Number(values['pods-per-node'] ?? 30)
  const size = { nodes, pods, shape: values.shape as Shape | undefined }
  const figures = await measureCommands(size, isWhole)
  for (let tries = 1; tries < Number(values.tries ?? (nodes < 2_000 ? 3 : 1)); tries++)
    for (const [name, again] of Object.entries(await measureCommands(size, false)))
      if (again.cpuSeconds < (figures[name]?.cpuSeconds ?? 0)) figures[name] = again
  sizes[nodes] = figures
  if (nodes === 1_000)
    for (const [name, limits] of Object.entries(AGAINST_BARE_LIST))
      judge(`${name} against the bare list`, secondsOf(nodes, name) / secondsOf(nodes, 'bareList'), limits)
  if (nodes !== 2_000 || !isWhole) return
  judge('share of a core while waiting', secondsOf(nodes, 'minuteOfWaiting') / 60, SHARE_OF_A_CORE)
  judge('peak MiB of the run', sizes[nodes]?.['minuteOfWaiting']?.peakMiB ?? Number.NaN, PEAK_MIB)
}

async function measureSizes(): Promise<void> {
  for (const nodes of [200, 1_000, 2_000]) await measureSize(nodes, nodes === 2_000)
  for (const name of Object.keys(AGAINST_BARE_LIST))
    judge(`${name} from 200 to 2,000 nodes`, secondsOf(2_000, name) / secondsOf(200, name), GROWTH)
}

async function measureClusters(): Promise<void> {
  using cleanup = new DisposableStack()
  const { root } = cleanup.adopt(openBaseline(BASELINE), (it) => it.remove())
  bundle(root)
  const [before = 0, now = 0] = await measureSmallClusters([root, ROOT])
  judge(`a dry run of 20 small clusters against ${BASELINE} (${now} s, ${before} s)`, now / before, AGAINST_BASELINE)
}

/** It prints a result of its own. */
const compareOperator = (): number =>
  compareWithBaseline({
    name: 'large-cluster',
    about: { measure: "the operator's plan of 5,000 nodes", goal: AGAINST_BASELINE.goal },
    args: ['--nodes', '5000', '--turnover', '0', '--rolled', '0'],
    baseline: BASELINE,
    rounds: 1,
    sharesScript: true,
    usesBundles: true,
    figures: (printed) => ({
      planCpuSeconds: (printed as { figures: { planCpuSeconds: number } }).figures.planCpuSeconds,
    }),
    bounds: { planCpuSeconds: { ratio: AGAINST_BASELINE.bound } },
  })

const PARTS = ['sizes', 'clusters', 'operator']
if (values.part !== undefined && !PARTS.includes(values.part)) throw new Error(`--part takes ${PARTS.join(', ')}`)
if (values.shape !== undefined && !['full', 'repelling'].includes(values.shape))
  throw new Error('--shape takes full or repelling')
const includes = (part: string): boolean => values.nodes === undefined && (values.part ?? part) === part

bundle(ROOT)
if (values.nodes !== undefined) await measureSize(Number(values.nodes), values.short !== true)
if (includes('sizes')) await measureSizes()
if (includes('clusters')) await measureClusters()
const ok = verdicts.every((verdict) => verdict.ok)
if (values.part !== 'operator') console.log(JSON.stringify({ bench: 'large-run', sizes, verdicts, ok }, null, 2))
process.exitCode = Math.max(Number(!ok), includes('operator') ? compareOperator() : 0)
