/** Runs the engine of `kobe node maintain` or `retire` in a generated cluster. Functions stand in for the commands and the scaling group. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { isSuspectOfRun } from '../../../src/core/maintain/turns/node-changes.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { renderNode } from '../../../src/embedded-kubernetes/simulation/node-spec.ts'
import { type RunWorld, runVirtually, type VirtualRun } from '../../support/harness/virtual-run.ts'
import type { Stored } from './api-server.ts'
import { SERVICE_CHECK, servesBadly } from './bad-signal.ts'
import type { Observer, Verdict } from './observer.ts'
import { bindOnlyCopy } from './only-copy.ts'
import type { Outages } from './outages.ts'
import { autoscales, type Retirement, RUN_NODE_TIMEOUT, type Scenario, soakTimeOf } from './scenario.ts'
import type { Tenants } from './tenants.ts'
import { chosenWorkers } from './ways.ts'

const CHOSEN = { 'example.com/retired': 'true' }
const COMMAND_MS = 5_000
const POWER_MS = 10_000
const JOIN_MS = 60_000

interface World extends RunWorld {
  readonly observer: Observer
  readonly outages: Outages
  readonly tenants: Tenants
  readonly stopOperator: () => void
}

type Trace = (line: string) => void

function prepare({ api, clock }: World, scenario: Scenario): void {
  const { ingredients } = scenario
  for (const name of chosenWorkers(scenario)) api.patch(NODES, { name }, { metadata: { labels: CHOSEN } })
  for (const { on, afterSeconds } of ingredients.flatMap(({ onlyCopy }) => onlyCopy ?? [])) {
    const bind = (): void => {
      if (api.all(NODES).some(({ metadata }) => metadata.name === `worker-${on}`)) bindOnlyCopy(api, `worker-${on}`)
    }
    if (afterSeconds === undefined) bind()
    // The offset keeps the volume out of the instant between Kobe's last look and the start of a command.
    else clock.setTimer(afterSeconds * 1000 + 537, bind)
  }
}

/** The new node has the labels of the old one, except for its hostname and the label that chose it. */
function replaceLater({ api, clock }: World, { metadata }: Stored): void {
  const name = metadata.name.replace('worker', 'new')
  const kept = Object.entries<string>(metadata.labels).filter(([key]) => /\/(pool|zone)$/.test(key))
  const annotations = { [NODE_ANNOTATIONS.readyDelay]: '20s' }
  clock.setTimer(JOIN_MS, () => api.create(NODES, renderNode({ name, labels: Object.fromEntries(kept), annotations })))
}

async function reboot({ api, clock }: World, name: string): Promise<void> {
  for (const power of ['off', 'on']) {
    api.patch(NODES, { name }, { metadata: { annotations: { [NODE_ANNOTATIONS.power]: power } } })
    await clock.after(POWER_MS)
  }
}

async function retire(world: World, { command }: Retirement, name: string): Promise<void> {
  const { api, clock } = world
  if (command === 'none') return
  await clock.after(COMMAND_MS)
  if (command === 'replaces') replaceLater(world, api.get(NODES, { name }))
  api.delete(NODES, { name })
}

function runOf(world: World, scenario: Scenario): VirtualRun {
  const { retirement, maxUnavailable, ingredients } = scenario
  const soak = soakTimeOf(scenario)
  const hasCheck = ingredients.some(({ degradesPods }) => degradesPods)
  return {
    ...(retirement && { selector: { matchLabels: CHOSEN } }),
    options: {
      ...(retirement && {
        retirement: { replaces: retirement.command === 'replaces', hasCommand: retirement.command !== 'none' },
      }),
      ...(soak && { soak }),
      makeRoom: autoscales(scenario),
      nodeTimeout: RUN_NODE_TIMEOUT,
      maxUnavailable,
      allowUnreadyWorkers: ingredients.some(({ dead }) => dead),
    },
    checks: hasCheck ? [{ name: SERVICE_CHECK.name, role: SERVICE_CHECK.role, command: [''] }] : [],
    answer: async () => Number(servesBadly(world.api)),
    // Without a command of the user's, Kobe calls this when it counts the node as emptied.
    async command(name) {
      world.observer.course.takesDown(name)
      await (retirement ? retire(world, retirement, name) : reboot(world, name))
      return 0
    },
  }
}

/** Starts or resumes the run until it ends by itself. Each kill is taken off `kills`. */
async function attempt(world: World, run: VirtualRun, kills: number[], trace?: Trace): Promise<Stored> {
  const { clock, outages } = world
  let said = ''
  const say = (text: string): void => {
    if (text !== said) trace?.(`${String(Math.round(clock.monotonic() / 1000)).padStart(6)}s ${text}`)
    said = text
  }
  for (;;) {
    const seconds = kills.shift() ?? Number.POSITIVE_INFINITY
    let diesAt: number | undefined
    const diesWhen = ({ phase, message }: Stored): boolean => {
      say(`${phase}: ${message}`)
      outages.isUnattended = false
      diesAt ??= clock.now() + seconds * 1000
      return clock.now() >= diesAt
    }
    const result = await runVirtually(world, { ...run, diesWhen })
    say(result.isKilled ? 'the process is killed' : `${result.phase}: ${result.message}`)
    if (!result.isKilled) return result
    outages.operatorDies()
    outages.isUnattended = true
  }
}

export async function runCommand(world: World, scenario: Scenario, trace?: Trace): Promise<Verdict[]> {
  const { api, clock, observer, outages, tenants } = world
  const { repeats, mends, ingredients } = scenario
  const { verdicts } = observer
  world.stopOperator()
  prepare(world, scenario)
  const run = runOf(world, scenario)
  const kills = ingredients.flatMap(({ killRunAfter = [] }) => killRunAfter)
  for (let repeat = 0; repeat <= repeats && verdicts.length === 0; repeat++) {
    if (repeat > 0 && repeat === repeats && mends) {
      tenants.mend()
      await clock.advance(observer.mend())
    }
    // The CLI refuses a resume while a suspect node is cordoned.
    if (api.all(NODES).some(isSuspectOfRun)) continue
    const result = await attempt(world, run, kills, trace)
    if (result.phase === 'Refused') {
      observer.refused(result.message)
      break
    }
    observer.ended(result)
    for (const message of outages.untruths(result, observer.accepts)) verdicts.push({ kind: 'Untruth', message })
    if (result.phase === 'Succeeded') break
  }
  return verdicts
}
