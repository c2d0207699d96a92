/**
 * The embedded API server beside a real kube-apiserver and etcd, under the same requests in the same run.
 *
 *   npm run bench -- control-plane [--count 1000] [--rounds 7] [--baseline <commit>]
 *
 * Both write to disk without fsync and speak JSON over HTTP/1.1. They take turns; a first round warms them up, and the medians
 * of the others are printed as JSON. Fails when a verb takes more than half of the real pair's CPU time, or writes take
 * over 5% more than at the baseline. Linux only.
 */

import { mkdtemp, rm } from 'node:fs/promises'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import { createPki } from '../src/embedded-kubernetes/control-plane/index.ts'
import { identify } from '../test/conformance/record.ts'
import { type ServerProcess, TOKEN } from '../test/storm/server.ts'
import { startRealPair } from '../test/support/harness/real-pair.ts'
import { type Cost, LOAD, measureVerbs, type Subject, VERBS, type Verb } from './support/api-load.ts'
import { openBaseline } from './support/baseline.ts'
import { summarize } from './support/statistics.ts'
import { requireTools } from './support/tools.ts'

const MAX_CPU_RATIO = 0.5
const MAX_WRITE_RATIO = 1.05
const BASELINE_ROUNDS = 16
const ROOT = join(import.meta.dirname, '..')

const { values } = parseArgs({
  options: {
    count: { type: 'string', default: '1000' },
    rounds: { type: 'string', default: '7' },
    baseline: { type: 'string' },
  },
})
const [count, rounds] = [Number(values.count), Number(values.rounds)]

type Sample = Record<Verb, Cost>

function medians(samples: readonly Sample[], verb: Verb) {
  const median = (figure: (cost: Cost) => number) => Math.round(summarize(samples.map((one) => figure(one[verb]))).p50)
  return {
    cpuMicrosPerRequest: median(({ cpuMsPerRequest }) => 1000 * cpuMsPerRequest),
    perSecond: median(({ perSecond }) => perSecond),
  }
}

/** Returns the samples of each subject. They take turns in going first. */
async function takeTurns(subjects: readonly Subject[], turns: number): Promise<Sample[][]> {
  const series = subjects.map((subject) => ({ subject, samples: [] as Sample[] }))
  for (let round = 0; round <= turns; round += 1) {
    console.error(round === 0 ? 'warming up' : `round ${round} of ${turns}`)
    for (const { subject, samples } of round % 2 === 0 ? series : series.toReversed())
      samples.push(await measureVerbs(subject, `round-${round}`, count))
  }
  return series.map(({ samples }) => samples.slice(1))
}

const ratio = (ours: number, theirs: number): number => Number((ours / theirs).toFixed(3))

/** Runs the embedded server of a checkout from its sources. */
async function startEmbedded(root: string): Promise<Subject & AsyncDisposable> {
  const module = await import(pathToFileURL(join(root, 'test', 'storm', 'server.ts')).href)
  const server: ServerProcess = new module.ServerProcess()
  const folder = await mkdtemp(join(tmpdir(), 'kobe-bench-'))
  const pki = await createPki({ hosts: ['127.0.0.1'] })
  const url = await server.start({ pki, storage: { type: 'sqlite', path: join(folder, 'data.sqlite') } })
  const dispose = () => server.kill().then(() => rm(folder, { recursive: true, force: true }))
  return { url, token: TOKEN, ca: pki.caCert, pids: [server.pid], [Symbol.asyncDispose]: dispose }
}

async function besideTheRealPair() {
  await using ours = await startEmbedded(ROOT)
  const pair = await startRealPair()
  try {
    const theirs = { ...pair, ca: pair.caPem }
    const [left = [], right = []] = await takeTurns([ours, theirs], rounds)
    const verbs = VERBS.map((verb) => {
      const [embedded, real] = [medians(left, verb), medians(right, verb)]
      return { verb, embedded, real, cpuRatio: ratio(embedded.cpuMicrosPerRequest, real.cpuMicrosPerRequest) }
    })
    return { kubernetes: (await identify(theirs)).gitVersion, verbs }
  } finally {
    await pair.stop()
  }
}

/** Garbage collection moves a single round by a tenth, so this adds up many rounds, and the bound is for all writes together. */
async function besideTheBaseline(name: string) {
  const baseline = openBaseline(name)
  try {
    await using ours = await startEmbedded(ROOT)
    await using theirs = await startEmbedded(baseline.root)
    const [present = [], earlier = []] = await takeTurns([ours, theirs], BASELINE_ROUNDS)
    const sum = (samples: readonly Sample[], verbs: readonly Verb[]): number =>
      samples.flatMap((one) => verbs.map((verb) => one[verb].cpuMsPerRequest)).reduce((total, ms) => total + ms)
    const ratioOf = (...verbs: Verb[]): number => ratio(sum(present, verbs), sum(earlier, verbs))
    const cpuRatios = Object.fromEntries(VERBS.map((verb) => [verb, ratioOf(verb)]))
    return { commit: baseline.commit, cpuRatios, writeRatio: ratioOf('create', 'update', 'patch') }
  } finally {
    baseline.remove()
  }
}

async function main(): Promise<number> {
  requireTools('kubernetes')
  const baseline = values.baseline === undefined ? undefined : await besideTheBaseline(values.baseline)
  const { kubernetes, verbs } = await besideTheRealPair()
  const ok = verbs.every(({ cpuRatio }) => cpuRatio <= MAX_CPU_RATIO) && (baseline?.writeRatio ?? 0) <= MAX_WRITE_RATIO
  const machine = { node: process.version, cores: availableParallelism(), kubernetes }
  const result = { ...machine, ...LOAD, count, rounds, verbs, baseline, ok }
  process.stdout.write(`${JSON.stringify(result, undefined, 2)}\n`)
  return ok ? 0 : 1
}

if ([count, rounds].every((number) => Number.isInteger(number) && number > 0)) process.exitCode = await main()
else {
  console.error('--count and --rounds take a whole number above 0')
  process.exitCode = 2
}
