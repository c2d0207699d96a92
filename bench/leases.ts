/**
 * Leases under load, on members made in memory: what the operator itself costs.
 *   burst       -> 300 requests at once on 300 warm members; the median of five such bursts
 *   load        -> 50 requests a second for 30 s, whatever the answers: POST to kubeconfig in hand, writes per lease, event loop
 *   churn       -> the same, each lease given back at once, so that 50 members a second are destroyed and made as well
 *   queue       -> leases wait, capacity comes, steadily and ten at once: from a Ready member to the lease that is bound to it
 *   teams       -> load again, beside a queue of 1,000 requests of 50 teams; then capacity comes for that queue
 *   expiry      -> many leases live, some end: from `expiresAt` to Expired
 * `--baseline <commit>` compares load, burst and teams with that commit, and exits with 1 if a figure misses `BOUNDS`.
 * Other arguments: `--rate`, `--seconds`, `--rounds`, `--leases` (live leases in the expiry part), `--only <part,part>`,
 * `--profile <folder>`, `--root <checkout>` (whose operator and API server are measured).
 */
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import type { FakeKobe, FakeOperator } from '../test/support/fake-kobe/fake-kobe.ts'
import { type Bound, compareWithBaseline } from './support/beside-baseline.ts'
import { measureBurst } from './support/lease-burst.ts'
import { measureExpiry } from './support/lease-expiry.ts'
import { measureLoad } from './support/lease-load.ts'
import { measureQueue, measureTeams } from './support/lease-queue.ts'

const { values } = parseArgs({
  options: {
    rate: { type: 'string', default: '50' },
    // The p99 of 30 s rests on 15 requests. In a shorter run, one pause of the garbage collector decides it.
    seconds: { type: 'string', default: '30' },
    rounds: { type: 'string', default: '3' },
    root: { type: 'string', default: join(import.meta.dirname, '..') },
    leases: { type: 'string', default: '10000' },
    only: { type: 'string' },
    profile: { type: 'string' },
    baseline: { type: 'string' },
  },
})

const asked = { rate: Number(values.rate), seconds: Number(values.seconds) }

type Part = (kobe: FakeKobe, operator: FakeOperator) => Promise<object>
const PARTS: Readonly<Record<string, Part>> = {
  burst: measureBurst,
  load: (kobe, operator) => measureLoad(kobe, operator, { ...asked, churn: false }),
  churn: (kobe, operator) => measureLoad(kobe, operator, { ...asked, churn: true }),
  queue: (kobe, operator) => measureQueue(kobe, operator),
  teams: (kobe, operator) => measureTeams(kobe, operator, { ...asked, churn: false }),
  expiry: (kobe, operator) => measureExpiry(kobe, operator, { living: Number(values.leases) }),
}

async function measureAll(): Promise<void> {
  const only = values.only?.split(',') ?? Object.keys(PARTS)
  const unknown = only.find((name) => !(name in PARTS))
  if (unknown !== undefined) throw new Error(`--only ${unknown}: the parts are ${Object.keys(PARTS).join(', ')}`)
  const { createFakeKobe }: typeof import('../test/support/fake-kobe/fake-kobe.ts') = await import(
    join(values.root, 'test/support/fake-kobe/fake-kobe.ts')
  )
  const figures: Record<string, object> = {}
  for (const [name, measure] of Object.entries(PARTS)) {
    if (!only.includes(name)) continue
    console.error(`${name} ...`)
    const execArgv = values.profile === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${values.profile}`]
    await using kobe = await createFakeKobe({ execArgv })
    await kobe.makePrincipal('ci', { maxConcurrentLeases: 100_000 })
    const operator = await kobe.start({ execArgv })
    figures[name] = { ...(await measure(kobe, operator)), loadAverage: Math.round((loadavg()[0] ?? 0) * 10) / 10 }
  }
  console.log(JSON.stringify({ bench: 'leases', ...figures }, null, 2))
}

interface Printed {
  readonly load: Awaited<ReturnType<typeof measureLoad>>
  readonly burst: Awaited<ReturnType<typeof measureBurst>>
  readonly teams: Awaited<ReturnType<typeof measureTeams>>
}

/** They guard against regressions from commit c80f35c0. */
const LOAD_BOUNDS: Readonly<Record<string, Bound>> = {
  cpuMsPerLease: { ratio: 1.1 },
  operatorCpuMsPerLease: {},
  hostCpuMsPerLease: {},
  cpuMsPerRelease: {},
  writesPerLease: { value: 6 },
  refused: { value: 0 },
  p50Ms: {},
  p99Ms: { ratio: 1.1 },
}

const besideTeams = <T>(figures: Readonly<Record<string, T>>): Record<string, T> =>
  Object.fromEntries(Object.entries(figures).map(([name, value]) => [`teams.${name}`, value]))

const BOUNDS: Readonly<Record<string, Bound>> = {
  ...LOAD_BOUNDS,
  burstMs: { ratio: 1.1 },
  ...besideTeams({ ...LOAD_BOUNDS, queueWrites: {}, readyToBoundP99Ms: { value: 100 } }),
}

function figuresOf(printed: unknown): Record<string, number> {
  const { load, burst, teams } = printed as Printed
  return {
    ...figuresOfLoad(load),
    burstMs: burst.tookMs,
    ...besideTeams({
      ...figuresOfLoad(teams.load),
      queueWrites: teams.load.queueWrites,
      readyToBoundP99Ms: teams.readyToBoundMs.p99,
    }),
  }
}

function figuresOfLoad(load: Printed['load']): Record<string, number> {
  const { operatorCpuMsPerLease, hostCpuMsPerLease, cpuMsPerRelease, refused, postToKubeconfigMs } = load
  return {
    cpuMsPerLease: Math.round((operatorCpuMsPerLease + hostCpuMsPerLease) * 10) / 10,
    operatorCpuMsPerLease,
    hostCpuMsPerLease,
    cpuMsPerRelease,
    writesPerLease: load.writesPerLease.lease,
    refused,
    p50Ms: postToKubeconfigMs.p50,
    p99Ms: postToKubeconfigMs.p99,
  }
}

if (values.baseline === undefined) await measureAll()
else {
  process.exitCode = compareWithBaseline({
    name: 'leases',
    args: ['--only', 'load,burst,teams', '--rate', values.rate, '--seconds', values.seconds],
    baseline: values.baseline,
    rounds: Number(values.rounds),
    sharesScript: true,
    figures: figuresOf,
    bounds: BOUNDS,
  })
}
