/**
 * The time from nothing to the first answer of kubectl: with `kobe with-lease --local`, and with a real kube-apiserver and etcd.
 * The two are started in turn. It fails if Kobe's median is more than half of theirs.
 *
 *   npm run bench -- local [runs] [--root <folder of an installed package>]
 */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { startRealPair } from '../test/support/harness/real-pair.ts'
import { KUBECTL, kubectl, ROOT } from '../test/support/run.ts'
import { summarize } from './support/statistics.ts'

const LARGEST_RATIO = 0.5
const QUESTION = ['get', 'namespace', 'kube-system', '-o', 'name']
const ANSWER = 'namespace/kube-system'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { root: { type: 'string', default: ROOT } },
})
const runs = Number(positionals[0] ?? 5)
/** Neither side gets a discovery cache. */
const ARGS = [...QUESTION, '--cache-dir', '']

async function timeKobe(): Promise<number> {
  const args = [join(values.root, 'bin', 'kobe.js'), 'with-lease', '--local', '--quiet', '--', KUBECTL, ...ARGS]
  const before = performance.now()
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'], timeout: 120_000 })
  let took: number | undefined
  child.stdout.on('data', (chunk: Buffer) => {
    if (chunk.includes(ANSWER)) took = performance.now() - before
  })
  const [code] = await once(child, 'close')
  if (code !== 0 || took === undefined) throw new Error(`kubectl got no answer from Kobe (exit code ${code})`)
  return took
}

async function timeRealPair(): Promise<number> {
  const before = performance.now()
  const pair = await startRealPair()
  try {
    await kubectl(pair.kubeconfigPath, ARGS)
    return performance.now() - before
  } finally {
    await pair.stop()
  }
}

// Both sides run as they do after their first use: Kobe with a warm compile cache, and all programs from the page cache.
execFileSync(process.execPath, [join(ROOT, 'scripts', 'bundle', 'index.ts')], { stdio: 'inherit' })
const rounds: { kobe: number; real: number }[] = []
for (let run = 0; run <= runs; run += 1) rounds.push({ kobe: await timeKobe(), real: await timeRealPair() })
const kobe = summarize(rounds.slice(1).map((round) => round.kobe))
const real = summarize(rounds.slice(1).map((round) => round.real))
const ratio = kobe.p50 / real.p50
const figures = { kobe, kubeApiserverWithEtcd: real, ratio: Number(ratio.toFixed(2)), largestRatio: LARGEST_RATIO }
console.log(JSON.stringify({ bench: 'local', unit: 'ms', ...figures }, null, 2))
process.exitCode = ratio <= LARGEST_RATIO ? 0 : 1
