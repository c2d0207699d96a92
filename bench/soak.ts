/**
 * Whether `kobe up` stays flat: rounds of the same work, each followed by a sample at rest. The operator is restarted only at the
 * beginning, so that one process lives for two thirds of the run. No figure may grow by more than 5% over the last third. Linux only.
 * Options: `--minutes N` (default 45), and `--snapshots FOLDER` for heap snapshots at both ends of the last third.
 */
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { readLog, takeSample, writeHeapSnapshots } from './support/soak-figures.ts'
import { startSoakedKobe } from './support/soak-kobe.ts'
import { SoakLoad } from './support/soak-load.ts'
import { judgeSoak, type Sample } from './support/soak-verdict.ts'

const { values } = parseArgs({ options: { minutes: { type: 'string', default: '45' }, snapshots: { type: 'string' } } })
const minutes = Number(values.minutes)
if (!(minutes > 0)) throw new Error(`--minutes ${values.minutes} is not a positive number`)
const snapshots = values.snapshots && resolve(values.snapshots)

await using cleanup = new AsyncDisposableStack()
const kobe = await startSoakedKobe(cleanup)
// The host and the members are detached, so they would outlive an interrupted run.
for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => cleanup.disposeAsync().finally(() => process.exit(1)))
const load = new SoakLoad(kobe)
await load.prepare()

const started = performance.now()
const minute = (): number => Math.round((performance.now() - started) / 600) / 100
const samples: Sample[] = []
let restartedAt = 0
let hasSnapshot = false
try {
  while (minute() < minutes) {
    const { restarts } = load.counts
    if (restarts < 2 || minute() < minutes / 5) {
      await load.restart(restarts % 2 === 0 ? 'SIGTERM' : 'SIGKILL')
      restartedAt = minute()
    }
    await load.round()
    await load.rest()
    samples.push({ minute: minute(), leases: load.counts.leases, ...(await takeSample(kobe)) })
    console.error(JSON.stringify(samples.at(-1)))
    if (snapshots && !hasSnapshot && minute() >= (2 * minutes) / 3) {
      await writeHeapSnapshots(kobe, snapshots, 'before')
      hasSnapshot = true
    }
  }
  if (snapshots) await writeHeapSnapshots(kobe, snapshots, 'after')
} catch (error) {
  load.fail(error)
}

const log = readLog(kobe.stateDir)
const errors = [...load.errors, ...log.errors]
const operatorMinutes = Math.round((minute() - restartedAt) * 100) / 100
const { growth, misses } = judgeSoak({ minutes, leases: load.counts.leases, errors, operatorMinutes, samples })
const result = { minutes, ...load.counts, operatorMinutes, errors, warnings: log.warnings, logKiB: log.kiB, growth }
console.log(JSON.stringify({ bench: 'soak', ...result, misses, samples }, null, 2))
for (const miss of misses) console.error(miss)
if (misses.length > 0) process.exitCode = 1
