/**
 * The time from nothing to the first answer of kubectl: with `kobe with-lease --local`, and with a real kube-apiserver and etcd.
 * The two are started in turn. It fails if Kobe's median is more than a fifth of theirs. A baseline takes its turn too. A
 * command that needs the operator at once may then take 1.2 of the baseline's time.
 *
 *   npm run bench -- local [runs] [--root <folder of an installed package>] [--baseline <commit>]
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { startRealPair } from '../test/support/harness/real-pair.ts'
import { KUBECTL, kubectl, ROOT } from '../test/support/run.ts'
import { bundle, openBaseline } from './support/baseline.ts'
import { compare } from './support/beside-baseline.ts'
import { summarize } from './support/statistics.ts'
import { requireTools } from './support/tools.ts'

const MAX_RATIO = 0.2
const MAX_LIST_RATIO = 1.2
const QUESTION = ['get', 'namespace', 'kube-system', '-o', 'name']
const ANSWER = 'namespace/kube-system'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { root: { type: 'string', default: ROOT }, baseline: { type: 'string' } },
})
const runs = Number(positionals[0] ?? 5)
/** Neither side gets a discovery cache. */
const ARGS = [...QUESTION, '--cache-dir', '']

async function timeKobe(root: string, command = [KUBECTL, ...ARGS], answer = ANSWER): Promise<number> {
  const args = [join(root, 'bin', 'kobe.js'), 'with-lease', '--local', '--quiet', '--', ...command]
  const before = performance.now()
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'], timeout: 120_000 })
  let took: number | undefined
  child.stdout.on('data', (chunk: Buffer) => {
    if (chunk.includes(answer)) took = performance.now() - before
  })
  const [code] = await once(child, 'close')
  if (code !== 0 || took === undefined) throw new Error(`the command got no answer from Kobe (exit code ${code})`)
  return took
}

const timeList = (root: string): Promise<number> =>
  timeKobe(root, [process.execPath, join(root, 'bin', 'kobe.js'), 'list'], 'Bound')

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

requireTools('kubectl', 'kubernetes')
using cleanup = new DisposableStack()
const baseline =
  values.baseline === undefined ? undefined : cleanup.adopt(openBaseline(values.baseline), (it) => it.remove())
// All sides run as they do after their first use: Kobe with a warm compile cache, and all programs from the page cache.
bundle(ROOT)
if (baseline !== undefined) bundle(baseline.root)
const times: Record<'kobe' | 'real' | 'earlier' | 'list' | 'earlierList', number[]> = {
  kobe: [],
  real: [],
  earlier: [],
  list: [],
  earlierList: [],
}
for (let run = 0; run <= runs; run += 1) {
  if (baseline !== undefined) {
    times.earlier.push(await timeKobe(baseline.root))
    times.earlierList.push(await timeList(baseline.root))
    times.list.push(await timeList(values.root))
  }
  times.kobe.push(await timeKobe(values.root))
  times.real.push(await timeRealPair())
}
const warm = (side: keyof typeof times) => summarize(times[side].slice(1))
const ratioOf = (side: keyof typeof times): number => Number((warm(side).p50 / warm('real').p50).toFixed(3))
const figures = {
  kobe: warm('kobe'),
  kubeApiserverWithEtcd: warm('real'),
  ratio: ratioOf('kobe'),
  largestRatio: MAX_RATIO,
  baseline: baseline && { commit: baseline.commit, kobe: warm('earlier'), ratio: ratioOf('earlier') },
  list:
    baseline &&
    compare(times.earlierList.slice(1).map(Math.round), times.list.slice(1).map(Math.round), { ratio: MAX_LIST_RATIO }),
}
console.log(JSON.stringify({ bench: 'local', unit: 'ms', ...figures }, null, 2))
process.exitCode = figures.ratio <= MAX_RATIO && figures.list?.ok !== false ? 0 : 1
