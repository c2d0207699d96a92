/**
 * Implements `kobe demo`. It starts Kobe in a temporary folder, upgrades a pool, rolls nodes, prints what it measured,
 * and removes everything.
 */
import { realpathSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { plural } from '../../../base/plural.ts'
import { shellQuoted } from '../../../base/shell-quoted.ts'
import { createApi } from '../../../client/api.ts'
import { makeTemporaryFolder } from '../../../client/temporary-kubeconfig.ts'
import { processEnv } from '../../../config.ts'
import { systemClock } from '../../../kube/clock.ts'
import type { CommandContext } from '../../define-command.ts'
import { shellSetup } from '../../local-kobe/screen.ts'
import { withStops } from '../../local-kobe/with-stops.ts'
import { piece } from '../../terminal/live/line.ts'
import type { Output } from '../../terminal/output.ts'
import { pageLink } from '../open/page-link.ts'
import { type PoolFigures, rollPool } from './roll-pool.ts'
import { type NodeFigures, rotateNodes } from './rotate-nodes.ts'
import { narrator, runKobe, startSession } from './session.ts'

interface Kept {
  readonly stateDir: string
  readonly page: string
}

export async function runDemo(context: CommandContext, keep: boolean): Promise<void> {
  const say = narrator(context)
  const began = systemClock.monotonic()
  const folder = realpathSync(makeTemporaryFolder('kobe-demo-'))
  let kept: Kept | undefined
  async function cleanUp(): Promise<void> {
    if (kept !== undefined) return
    await runKobe(folder, 'down --purge --state-dir .kobe')
    rmSync(folder, { recursive: true, force: true })
    say('The demo has stopped its Kobe and removed its folder. With --keep, it leaves both for you to explore.')
  }
  await withStops(async (onStop) => {
    // An empty signal listener stays registered until the cleanup is done, because without a listener a repeated Ctrl-C
    // would end the process first.
    onStop(
      cleanUp,
      context.onSignal(() => undefined),
    )
    say(
      "The operator, the commands and the clusters' API servers are Kobe's real ones. Nodes, machines and pods are simulated, " +
        'and a version is only what a cluster reports. You need no kubectl: the demo sends those requests itself.',
    )
    say()
    say(`1. Start Kobe in ${folder}`, 'strong')
    const session = await startSession(context, folder, onStop)
    await session.kobe('pools')
    say()
    say('2. Lease a cluster, and upgrade its pool', 'strong')
    const pool = await rollPool(session)
    say()
    say('3. Replace the workers of a cluster that runs a website, an API and a database', 'strong')
    const nodes = await rotateNodes(session)
    say()
    const seconds = Math.round((systemClock.monotonic() - began) / 1000)
    if (keep)
      kept = { stateDir: join(folder, '.kobe'), page: (await pageLink(createApi(session.target), context.signal)).url }
    await context.output.result({ seconds, pool, nodes, kept }, () => {
      printFigures(context.output, seconds, pool, nodes)
      if (kept !== undefined) printKept(context, kept)
    })
  })
}

function printFigures(output: Output, seconds: number, pool: PoolFigures, nodes: NodeFigures): void {
  const fewest = nodes.workloads.map(({ name, pods, fewestReadyPods }) => `${name} ${fewestReadyPods} of ${pods}`)
  output.line([piece(`Measured in this run, which took ${seconds} s`, 'strong')])
  output.line(
    `  Kobe replaced ${plural(pool.replacedMembers, 'idle cluster')}, and kept at least ${pool.fewestReadyMembers} ready to lease.`,
  )
  output.line(`  Meanwhile, the leased cluster answered all of ${plural(pool.answeredRequests, 'request')}.`)
  output.line(
    `  Kobe replaced ${plural(nodes.replacedNodes, 'node')}, and waited ${nodes.budgetWaitSeconds} s for the closed budget.`,
  )
  output.line(`  Kobe stopped the bad patch at one node, ${nodes.suspectNode}.`)
  output.line(`  The fewest Ready pods at any time were: ${fewest.join(', ')}.`)
  output.line()
}

function printKept({ output }: CommandContext, { stateDir, page }: Kept): void {
  const folder = dirname(stateDir)
  const others = ['KOBE_ENDPOINT', 'KOBE_TARGET', 'KOBE_TOKEN', 'KOBE_STATE_DIR'].filter((name) => processEnv()[name])
  const unset = others.length > 0 ? [`unset ${others.join(' ')}`] : []
  output.line(`Web page: ${page} (logs you in once; \`kobe open\` prints another)`)
  output.line('Kobe keeps running. To use it:')
  for (const command of [
    ...shellSetup(processEnv(), folder, stateDir),
    ...unset,
    `cd ${shellQuoted(folder)}`,
    'kobe status',
  ])
    output.line(`  ${command}`)
  output.line('To remove it:')
  output.line(`  kobe down --yes --state-dir ${shellQuoted(stateDir)} && rm -r ${shellQuoted(folder)}`)
}
