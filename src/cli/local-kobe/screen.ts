/** Prints the summary of `kobe up`: what is running, at which addresses, and what to type next. */

import { existsSync } from 'node:fs'
import { delimiter, join, relative, resolve } from 'node:path'
import { plural } from '../../base/plural.ts'
import { shellQuoted } from '../../base/shell-quoted.ts'
import type { Variables } from '../../config.ts'
import { piece } from '../terminal/live/line.ts'
import type { Output } from '../terminal/output.ts'
import type { PoolSummary } from './wait-warm.ts'

export type Demo = 'nodes' | 'node-pools'

/** The data that the summary shows. It must be plain JSON without secrets, because `kobe up --detach` reads it from the lock file. */
export interface ScreenFacts {
  readonly cwd: string
  readonly startedInMs: number
  readonly hostUrl: string
  readonly hostKubeconfig: string
  readonly httpUrl: string
  readonly httpsUrl: string
  readonly caFile: string | undefined
  /** The shell commands that another terminal must run before it can use this Kobe. */
  readonly shell: readonly string[]
  readonly statePath: string
  readonly logPath: string
  readonly memory: boolean
  readonly adopted: boolean
  /** The number of nodes of `--simulate-nodes`, or undefined without that option. */
  readonly simulatedNodes: number | undefined
  readonly demo: Demo | undefined
  readonly namespace: string
  readonly pools: readonly PoolSummary[]
  /** False if the wait for the pools timed out, or if the pool that the options describe is blocked. */
  readonly isWarm: boolean
}

function nearTo(cwd: string, path: string): string {
  const short = relative(cwd, path)
  return short.startsWith('..') ? path : short
}

/**
 * Prints the summary of a started Kobe. `loginPath` is the path of a single-use login link. Pass it only on a terminal,
 * because other output may end up in a log.
 */
export function printSummary(output: Output, facts: ScreenFacts, loginPath: string | undefined): void {
  const near = (path: string) => nearTo(facts.cwd, path)
  const warm = facts.pools.reduce((sum, pool) => sum + pool.ready, 0)
  const clusters = facts.pools.length === 0 ? '' : `: ${plural(warm, 'warm cluster')},`
  const kubeconfig = near(facts.hostKubeconfig)
  const trust = facts.caFile === undefined ? 'system CAs' : `CA ${near(facts.caFile)}`
  const headline = facts.isWarm ? 'Kobe is ready' : 'Kobe is running, but not every pool is warm'
  output.line([piece(headline, 'strong'), piece(`${clusters} after ${(facts.startedInMs / 1000).toFixed(1)} s`)])
  output.line()
  output.table(
    ['WHAT', 'WHERE', 'DETAILS'],
    [
      ['host API', facts.hostUrl, `kubeconfig ${kubeconfig}${facts.adopted ? ' (was still running)' : ''}`],
      ['HTTP API', facts.httpUrl, 'endpoint for `kobe`; loopback only'],
      ['connect', `${facts.httpsUrl}/connect`, `server of leased kubeconfigs; ${trust}`],
      ...facts.pools.map((pool) => [
        `pool ${pool.name}`,
        `${pool.ready} of ${Math.max(pool.ready, pool.target)} ready`,
        pool.details,
      ]),
      ...(facts.demo ? [DEMO_ROWS[facts.demo]] : simulationRow(facts.simulatedNodes)),
      ['state', near(facts.statePath), facts.memory ? 'in memory: discarded on exit' : `log ${near(facts.logPath)}`],
    ],
  )
  output.line()
  output.line(pageLine(facts.httpUrl, loginPath))
  if (facts.demo === undefined)
    output.line('To watch a pool and nodes roll, run `kobe demo`, or `npm run demo` in a clone.')
  output.line()
}

/** Prints the commands to try next in another terminal. */
export function printNextSteps(output: Output, facts: ScreenFacts, hasContainers = false): void {
  const kubeconfig = nearTo(facts.cwd, facts.hostKubeconfig)
  output.line('Next, in another terminal:')
  for (const command of facts.shell) output.line(`  ${command}`)
  output.line('  kobe status')
  output.line(`  kobe lease ${facts.pools[0]?.name ?? '<pool>'}`)
  output.line(`  kubectl --kubeconfig ${kubeconfig} -n ${facts.namespace} get clusterpool,clusterinstance,clusterlease`)
  if (facts.demo === 'nodes') {
    output.line('  kobe node plan demo --group workers --offering large')
    output.line('  kobe node rollout demo --group workers --offering large --max-unavailable 2')
    output.line(`  kubectl --kubeconfig ${kubeconfig} -n ${facts.namespace} get managedcluster,nodes`)
  }
  output.line()
  output.line(
    hasContainers && !facts.memory
      ? 'Ctrl-C stops Kobe, and leaves its containers running.'
      : 'Ctrl-C stops everything.',
  )
}

const pageLine = (endpoint: string, loginPath: string | undefined): string =>
  loginPath === undefined
    ? `Web page: ${endpoint}/ (\`kobe open\` prints a link that logs you in)`
    : `Web page: ${endpoint}${loginPath} (logs you in once; \`kobe open\` prints another)`

const DEMO_ROWS: Readonly<Record<Demo, string[]>> = {
  nodes: ['cluster demo', '3 control nodes, 5 workers', 'simulated: workloads run as objects only'],
  'node-pools': ['node pools', '2 old and 3 new nodes', 'simulated: new-1 cannot pull images'],
}

function simulationRow(nodes: number | undefined): string[][] {
  if (nodes === undefined) return []
  const where = nodes === 1 ? 'node sim-1' : nodes === 0 ? 'no node yet' : `nodes sim-1 to sim-${nodes}`
  return [['simulation', where, 'on the host API: workloads run as objects only']]
}

/** Returns the shell commands that another terminal needs to find `kobe` and this server. */
export function shellSetup(env: Variables, cwd: string, stateDir: string): string[] {
  const bin = env['PATH']?.split(delimiter).find((dir) => existsSync(join(dir, 'kobe')))
  // If `kobe` was found in node_modules/.bin, that folder has to be exported. npm puts it on the PATH of the commands
  // that it runs, so another terminal would not have it.
  const isLocalInstall = bin?.endsWith(join('node_modules', '.bin')) === true
  return [
    ...(isLocalInstall ? [`export PATH=${shellQuoted(bin)}:"$PATH"`] : []),
    ...(stateDir === resolve(cwd, '.kobe') ? [] : [`export KOBE_STATE_DIR=${shellQuoted(stateDir)}`]),
  ]
}
