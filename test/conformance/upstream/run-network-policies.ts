/** Runs the `Netpol` specs of the upstream e2e suite on a cluster of `--kubernetes` with two workers, under the tests' own Docker. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ensureConformanceImages } from '../../../scripts/assets/conformance-images.ts'
import { ensureE2eSuite } from '../../../scripts/assets/kubernetes-from-source.ts'
import { ensureEngine } from '../../../scripts/engine/engines.ts'
import { shellQuoted } from '../../../src/base/shell-quoted.ts'
import { startEngineWorld, UP } from '../../support/harness/engine-world.ts'
import { listSpecs, runSpecs, type SpecResult, type Target } from './e2e-suite.ts'
import type { Options, Say } from './run-upstream.ts'

/** Each spec has namespaces of its own, and mostly waits for blocked connections to time out. */
const LANES = 4
const SPEC_LIMIT_MS = 420_000

/** Returns the exit code. */
export async function runNetworkPolicies({ focus = '', verbose }: Options, say: Say): Promise<number> {
  const suite = ensureE2eSuite()
  ensureEngine('docker')
  const agnhost = ensureConformanceImages().find((archive) => archive.endsWith('agnhost.tar'))
  await using world = await startEngineWorld('docker')
  world.write('pool.yaml', 'kind: ClusterPool\nspec: {size: 1, maxClusters: 1, ttl: 2h}')
  await world.sh(`${UP} --kubernetes default --nodes 3 --pool-file pool.yaml
    kobe lease containers --name dev --kubeconfig kubeconfig; kobe load dev ${agnhost}`)
  // The suite must run in the engine's machine, because only that has a route to the cluster.
  const program = join(world.work, 'e2e.sh')
  writeFileSync(program, `#!/bin/sh\nexec bash ${world.enter(suite).map(shellQuoted).join(' ')} "$@"\n`, {
    mode: 0o755,
  })
  const target: Target = { program, kubeconfig: '/work/kubeconfig', dir: world.work, limitMs: SPEC_LIMIT_MS }
  const titles = (await listSpecs(target, 'Netpol')).filter((title) => new RegExp(focus).test(title))
  if (titles.length === 0) throw new Error(`No title of the Netpol specs matches ${focus}.`)
  const show = ({ title, state, seconds, log, failure }: SpecResult): void => {
    say(`${state.padEnd(7)} ${String(seconds).padStart(3)} s  ${title}`)
    if (state !== 'passed') say(verbose ? log : failure.slice(0, 1000))
  }
  const lanes = Map.groupBy(titles, (_, at) => at % LANES).values()
  const shares = [...lanes].map((share) => runSpecs(target, share, show))
  // Every program must have ended before its cluster is taken away.
  await Promise.allSettled(shares)
  const results = (await Promise.all(shares)).flat()
  const passed = results.filter(({ state }) => state === 'passed').length
  const withoutSctp = results.filter(lacksSctp).length
  say(`\n${passed} of ${titles.length} pass; ${withoutSctp} fail because their servers cannot listen on SCTP`)
  return passed + withoutSctp === titles.length ? 0 : 1
}

/** On a kernel without SCTP, these specs fail before they have written a policy. */
const lacksSctp = ({ title, failure }: SpecResult): boolean =>
  title.includes('[Feature:SCTPConnectivity]') && failure.includes('unable to initialize resources')
