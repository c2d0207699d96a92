/**
 * Measures the CPU time of the planners: reconciles of a pool of 200 members (settled and in mid-upgrade), reconciles of a cluster of 5,000
 * nodes, with and without its 150,000 pods, and placing the pods of a batch. The argument is the number of reconciles. `--baseline <commit>`
 * compares with that commit and allows at most a tenth more.
 */
import { parseArgs } from 'node:util'

import type { ClusterInstance } from '../src/api/v1alpha1/cluster-instance.ts'
import { instanceName } from '../src/api/v1alpha1/labels.ts'
import type { PoolObserved } from '../src/core/pool/observed.ts'
import { planPool } from '../src/core/pool/plan-pool.ts'
import { aPool, aReady, HASH_B, observedPool, T0 } from '../test/support/fixtures/builders.ts'
import { compareWithBaseline } from './support/beside-baseline.ts'
import { NODES, nodePasses, PASS_LIMIT_MS } from './support/node-passes.ts'
import { placementTimes } from './support/placement.ts'
import { summarize } from './support/statistics.ts'
import { wholePasses } from './support/whole-passes.ts'

const { values, positionals } = parseArgs({ options: { baseline: { type: 'string' } }, allowPositionals: true })
const RECONCILES = Number(positionals[0] ?? 100)
const MEMBERS = 200

function memberOf(n: number, drifted: boolean): ClusterInstance {
  const member = aReady({ n, ...(drifted ? { specHash: HASH_B } : {}) })
  return { ...member, metadata: { ...member.metadata, name: instanceName('ci-small', n) } }
}

function observedOf(drifted: boolean): PoolObserved {
  const instances = Array.from({ length: MEMBERS }, (_unused, index) => memberOf(index + 1, drifted))
  return observedPool({ pool: aPool({ size: MEMBERS }), instances })
}

/** CPU milliseconds of all reconciles together, and of each. */
function measure(observed: PoolObserved): { totalMs: number; each: ReturnType<typeof summarize> } {
  const before = process.cpuUsage()
  const each: number[] = []
  for (let count = 0; count < RECONCILES; count += 1) {
    const start = process.cpuUsage()
    planPool(observed, T0 + count * 1000)
    const { user, system } = process.cpuUsage(start)
    each.push((user + system) / 1000)
  }
  const { user, system } = process.cpuUsage(before)
  return { totalMs: Math.round((user + system) / 1000), each: summarize(each) }
}

function measureAll(): number {
  let ok = true
  const settled = measure(observedOf(false))
  const upgrading = measure(observedOf(true))
  const nodes = nodePasses(RECONCILES)
  const placement = placementTimes()
  const passes = wholePasses()
  console.log(
    JSON.stringify(
      {
        bench: 'planner',
        unit: 'ms of CPU',
        members: MEMBERS,
        reconciles: RECONCILES,
        settled,
        upgrading,
        nodes: { count: NODES, ...nodes },
        placement: placement.figures,
        wholePasses: passes.figures,
      },
      null,
      2,
    ),
  )
  if (settled.totalMs > 1000 * (RECONCILES / 100)) {
    console.error('100 reconciles of a settled pool took more than 1 s of CPU')
    ok = false
  }
  for (const [what, { p50 }] of Object.entries(nodes)) {
    if (p50 <= PASS_LIMIT_MS) continue
    console.error(`a pass over ${NODES} nodes (${what}) took ${p50} ms of CPU, more than ${PASS_LIMIT_MS} ms`)
    ok = false
  }
  const problems = [...placement.problems, ...passes.problems]
  for (const problem of problems) console.error(problem)
  return ok && problems.length === 0 ? 0 : 1
}

interface Printed {
  readonly settled: { readonly totalMs: number }
  readonly upgrading: { readonly totalMs: number }
  readonly nodes: Readonly<Record<'picking' | 'underWay' | 'scanner', { readonly p50: number }>>
}

function compare(baseline: string): number {
  const figures = (printed: unknown) => {
    const { settled, upgrading, nodes } = printed as Printed
    return {
      settled: settled.totalMs,
      upgrading: upgrading.totalMs,
      picking: nodes.picking.p50,
      underWay: nodes.underWay.p50,
      scanner: nodes.scanner.p50,
    }
  }
  return compareWithBaseline({ name: 'planner', args: [String(RECONCILES)], baseline, rounds: 5, figures })
}

process.exitCode = values.baseline === undefined ? measureAll() : compare(values.baseline)
