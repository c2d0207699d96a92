/**
 * The time from `kobe up` to "ready": with an empty state directory (two members to create), and again with the state kept.
 *
 *   npm run bench -- start [runs]
 *   npm run bench -- start [runs] --baseline <commit>
 *
 * The second form starts that commit and this checkout in turn, and fails if this one takes more than 1.1 times as long.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { createTestKobe, type TestKobe } from '../test/support/harness/kobe.ts'
import { bundle } from './support/baseline.ts'
import { compareWithBaseline } from './support/beside-baseline.ts'
import { summarize } from './support/statistics.ts'

const ROOT = join(import.meta.dirname, '..')
const TIMEOUT_MS = 120_000

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { baseline: { type: 'string' }, root: { type: 'string', default: ROOT } },
})
const runs = Number(positionals[0] ?? 5)

/** Starts `kobe up`, stops it as soon as it is ready, and returns the milliseconds until then. */
async function timeStart({ dir, env }: TestKobe): Promise<number> {
  const args = [join(values.root, 'bin', 'kobe.js'), 'up', '--http-port', '0', '--https-port', '0']
  const before = performance.now()
  const child = spawn(process.execPath, args, { cwd: dir, env: { ...process.env, ...env }, timeout: TIMEOUT_MS })
  let output = ''
  let took: number | undefined
  const read = (chunk: Buffer): void => {
    output += chunk
    if (took !== undefined || !output.includes('Kobe is ready: 2 warm clusters')) return
    took = performance.now() - before
    child.kill('SIGINT')
  }
  child.stdout.on('data', read)
  child.stderr.on('data', read)
  await once(child, 'close')
  if (took === undefined) throw new Error(`kobe up did not get ready; it printed:\n${output}`)
  return took
}

async function timeBothStarts(): Promise<{ empty: number; kept: number }> {
  const kobe = createTestKobe()
  try {
    return { empty: await timeStart(kobe), kept: await timeStart(kobe) }
  } finally {
    await kobe.dispose()
  }
}

async function measure() {
  // Either checkout runs as it does after its setup: from its bundles, and with a warm compile cache.
  bundle(values.root)
  await timeBothStarts()
  const times: { empty: number; kept: number }[] = []
  for (let run = 0; run < runs; run += 1) times.push(await timeBothStarts())
  return { emptyState: summarize(times.map(({ empty }) => empty)), keptState: summarize(times.map(({ kept }) => kept)) }
}

function figures(printed: unknown): Record<string, number> {
  const { emptyState, keptState } = printed as Awaited<ReturnType<typeof measure>>
  return { emptyStateMs: emptyState.p50, keptStateMs: keptState.p50 }
}

if (values.baseline === undefined) {
  console.log(JSON.stringify({ bench: 'start', unit: 'ms', ...(await measure()) }, null, 2))
} else {
  process.exitCode = compareWithBaseline({
    name: 'start',
    args: ['1'],
    baseline: values.baseline,
    rounds: runs,
    sharesScript: true,
    figures,
  })
}
