/**
 * Members from their creation to Ready on the test cluster, one at a time: a fresh one with a bootstrap Job of 60 s, and those that the
 * real Velero restores from it. It fails if their median is more than half of the fresh one's time. The machine must be quiet.
 *
 *   npm run bench -- velero [runs] [--backends vkobe,k3s] [--baseline <commit>] [--rounds 1]
 *
 * With a baseline, the two commits take turns, each on a cluster of its own.
 */
import { globSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { poolOf } from '../test/release/backends/velero/template.ts'
import type { VeleroWorld } from '../test/release/backends/velero/world.ts'
import { ROOT } from '../test/support/run.ts'
import { compareWithBaseline } from './support/beside-baseline.ts'
import { summarize } from './support/statistics.ts'
import { requireTools } from './support/tools.ts'

const MAX_PERCENT = 50

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    backends: { type: 'string', default: 'vkobe,k3s' },
    baseline: { type: 'string' },
    rounds: { type: 'string', default: '1' },
    root: { type: 'string', default: ROOT },
  },
})
const runs = Number(positionals[0] ?? 3)
const backends = values.backends.split(',')

/** Finds a module of the measured commit's tests, whose folders may differ. */
function testFile(ending: string): string {
  const [file] = globSync(join(values.root, 'test/**', ending))
  if (file === undefined) throw new Error(`the tests of ${values.root} have no ${ending}`)
  return file
}

/** Each commit's own suite knows how to build its image and start its operator, and what its image of k3s is called. */
async function openSuite() {
  const world: typeof import('../test/release/backends/velero/world.ts') = await import(testFile('velero/world.ts'))
  const template: typeof import('../test/release/backends/velero/template.ts') = await import(
    testFile('velero/template.ts')
  )
  const { k3sTemplate }: typeof import('../test/support/harness/k3s-world.ts') = await import(testFile('k3s-world.ts'))
  return { ...world, ...template, k3sTemplate }
}

async function measurePool(world: VeleroWorld, pool: string, manifest: object): Promise<Record<string, number>> {
  const until = (what: string, condition: () => boolean) =>
    world.until(`${pool}: ${what}`, async () => {
      const { snapshot } = (await world.pool(pool)).status ?? {}
      if (snapshot?.failures) throw new Error(snapshot.lastFailure)
      return condition()
    })
  const isIdle = (): boolean => {
    const [golden, ...others] = world.members(pool)
    return others.length === 0 && golden?.status?.phase === 'Snapshot' && !golden.status.provisioned
  }
  const readyAfter = (phase: string) => world.members(pool, phase)[0]?.status?.readyAfterMillis ?? Number.NaN
  await world.makeLocation(pool)
  await world.apply(manifest)
  await until('the snapshot is saved', isIdle)
  const freshMs = readyAfter('Snapshot')
  const restored: number[] = []
  for (let run = 1; run <= runs; run += 1) {
    console.error(`${pool}: restore ${run} of ${runs}`)
    await world.patchPool(pool, { size: 1 })
    await until('a member is restored', () => world.members(pool, 'Ready').some(({ status }) => status?.restore))
    restored.push(readyAfter('Ready'))
    await world.patchPool(pool, { size: 0 })
    await until('it is gone', isIdle)
  }
  const { p50 } = summarize(restored)
  const percent = Math.ceil((100 * p50) / freshMs)
  return { [`${pool}FreshMs`]: freshMs, [`${pool}RestoredMs`]: p50, [`${pool}Percent`]: percent }
}

async function measure(): Promise<Record<string, number>> {
  requireTools('kubectl', 'k3s', 'control-plane-images', 'velero')
  const { startVeleroWorld, BOOTSTRAP_CONFIGS, k3sTemplate } = await openSuite()
  await using cleanup = new AsyncDisposableStack()
  const world = cleanup.adopt(await startVeleroWorld(), (started) => started.dispose())
  await world.apply(...BOOTSTRAP_CONFIGS)
  const figures: Record<string, number> = {}
  for (const pool of backends) Object.assign(figures, await measurePool(world, pool, poolOf(pool, 0, k3sTemplate)))
  return figures
}

if (values.baseline === undefined) {
  const figures = await measure()
  console.log(JSON.stringify({ bench: 'velero', figures, mostPercent: MAX_PERCENT }, null, 2))
  process.exitCode = backends.every((pool) => Number(figures[`${pool}Percent`]) <= MAX_PERCENT) ? 0 : 1
} else {
  const boundsOf = (pool: string) => ({
    [`${pool}FreshMs`]: {},
    [`${pool}RestoredMs`]: {},
    [`${pool}Percent`]: { value: MAX_PERCENT },
  })
  process.exitCode = compareWithBaseline({
    name: 'velero',
    args: [String(runs), '--backends', values.backends],
    baseline: values.baseline,
    rounds: Number(values.rounds),
    sharesScript: true,
    figures: (printed) => (printed as { figures: Record<string, number> }).figures,
    bounds: Object.assign({}, ...backends.map(boundsOf)),
  })
}
