/**
 * The embedded API server beside a real kube-apiserver and etcd, under the same requests in the same run.
 *
 *   npm run bench -- control-plane [--count 1000] [--rounds 3]
 *
 * Both write to disk without fsync and speak JSON over HTTP/1.1. They take turns; a first round warms them up, and the medians
 * of the others are printed as JSON. Fails when a verb takes more than half of the real pair's CPU time. Linux only.
 */

import { mkdtemp, rm } from 'node:fs/promises'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { createPki } from '../src/control-plane/index.ts'
import { identify } from '../test/conformance/record.ts'
import { ServerProcess, TOKEN } from '../test/storm/server.ts'
import { needs } from '../test/support/needs.ts'
import { startRealPair } from '../test/support/real-pair.ts'
import { type Cost, LOAD, measureVerbs, type Subject, VERBS, type Verb } from './support/api-load.ts'
import { summarize } from './support/statistics.ts'

const MAX_CPU_RATIO = 0.5

const { values } = parseArgs({
  options: { count: { type: 'string', default: '1000' }, rounds: { type: 'string', default: '3' } },
})
const [count, rounds] = [Number(values.count), Number(values.rounds)]

type Sides<T> = Record<'embedded' | 'real', T>

function medians(costs: readonly Cost[]) {
  return {
    cpuMicrosPerRequest: Math.round(summarize(costs.map(({ cpuMsPerRequest }) => 1000 * cpuMsPerRequest)).p50),
    perSecond: Math.round(summarize(costs.map(({ perSecond }) => perSecond)).p50),
  }
}

async function compare(subjects: Sides<Subject>) {
  const samples: Sides<Record<Verb, Cost>>[] = []
  for (let round = 0; round <= rounds; round += 1) {
    console.error(round === 0 ? 'warming up' : `round ${round} of ${rounds}`)
    const embedded = await measureVerbs(subjects.embedded, `round-${round}`, count)
    const real = await measureVerbs(subjects.real, `round-${round}`, count)
    if (round > 0) samples.push({ embedded, real })
  }
  return VERBS.map((verb) => {
    const embedded = medians(samples.map((sample) => sample.embedded[verb]))
    const real = medians(samples.map((sample) => sample.real[verb]))
    return {
      verb,
      embedded,
      real,
      cpuRatio: Number((embedded.cpuMicrosPerRequest / real.cpuMicrosPerRequest).toFixed(3)),
    }
  })
}

async function main(): Promise<number> {
  const pair = await startRealPair()
  const folder = await mkdtemp(join(tmpdir(), 'kobe-bench-'))
  const server = new ServerProcess()
  try {
    const pki = await createPki({ hosts: ['127.0.0.1'] })
    const url = await server.start({ pki, storage: { type: 'sqlite', path: join(folder, 'data.sqlite') } })
    const real = { ...pair, ca: pair.caPem }
    const verbs = await compare({ embedded: { url, token: TOKEN, ca: pki.caCert, pids: [server.pid] }, real })
    const ok = verbs.every(({ cpuRatio }) => cpuRatio <= MAX_CPU_RATIO)
    const machine = {
      node: process.version,
      cores: availableParallelism(),
      kubernetes: (await identify(real)).gitVersion,
    }
    process.stdout.write(`${JSON.stringify({ ...machine, ...LOAD, count, rounds, verbs, ok }, undefined, 2)}\n`)
    return ok ? 0 : 1
  } finally {
    await Promise.all([server.kill(), pair.stop()])
    await rm(folder, { recursive: true, force: true })
  }
}

if (needs('kubernetes') && [count, rounds].every((number) => Number.isInteger(number) && number > 0))
  process.exitCode = await main()
else {
  console.error(
    needs('kubernetes')
      ? '--count and --rounds take a whole number above 0'
      : 'There is no kube-apiserver and etcd to compare with: run `npm run assets` first.',
  )
  process.exitCode = 2
}
