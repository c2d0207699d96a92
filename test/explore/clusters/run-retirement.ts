/** Runs the engine of `kobe node retire` in a generated cluster. A function stands in for its command and for the scaling group. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { isSuspectOfRun } from '../../../src/core/maintain/node-changes.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { renderNode } from '../../../src/embedded-kubernetes/simulation/node-spec.ts'
import { type RunWorld, runVirtually, type VirtualRun } from '../../support/harness/virtual-run.ts'
import type { Stored } from './api-server.ts'
import type { Observer, Verdict } from './observer.ts'
import { bindOnlyCopy } from './only-copy.ts'
import type { Outages } from './outages.ts'
import { chosenNodes, RetirementRules, type RetirementScenario } from './retirement-rules.ts'
import type { Tenants } from './tenants.ts'

const CHOSEN = { 'example.com/retired': 'true' }
const COMMAND_MS = 5_000
const JOIN_MS = 60_000

interface World extends RunWorld {
  readonly observer: Observer
  readonly outages: Outages
  readonly tenants: Tenants
  readonly stopOperator: () => void
}

type Trace = (line: string) => void

function prepare({ api, clock, observer }: World, { retirement, ingredients }: RetirementScenario): void {
  const chosen = chosenNodes(retirement)
  for (const name of api.all(NODES).map(({ metadata }) => metadata.name)) {
    if (chosen.includes(name)) api.patch(NODES, { name }, { metadata: { labels: CHOSEN } })
    else if (retirement.command !== 'replaces') observer.badChange.comesWith(name)
  }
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
function replaceLater({ api, clock, observer }: World, { metadata }: Stored): void {
  const name = metadata.name.replace('worker', 'new')
  const kept = Object.entries<string>(metadata.labels).filter(([key]) => /\/(pool|zone)$/.test(key))
  const annotations = { [NODE_ANNOTATIONS.readyDelay]: '20s' }
  observer.badChange.comesWith(name)
  clock.setTimer(JOIN_MS, () => api.create(NODES, renderNode({ name, labels: Object.fromEntries(kept), annotations })))
}

function runOf(world: World, scenario: RetirementScenario, rules: RetirementRules): VirtualRun {
  const { api, clock } = world
  const { retirement, maxUnavailable, ingredients } = scenario
  const replaces = retirement.command === 'replaces'
  return {
    selector: { matchLabels: CHOSEN },
    options: {
      retirement: { replaces, hasCommand: retirement.command !== 'none' },
      // Half of it still covers the slowest pod's stop. Time cannot jump in a run, so the default would double the cost of each block.
      nodeTimeout: '16m',
      maxUnavailable,
      allowUnreadyWorkers: ingredients.some(({ dead }) => dead),
    },
    async command(name) {
      if (retirement.command === 'none') return 0
      rules.commandStarts(name)
      await clock.after(COMMAND_MS)
      if (replaces) replaceLater(world, api.get(NODES, { name }))
      api.delete(NODES, { name })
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

function mend({ api, observer, tenants }: World): void {
  tenants.mend()
  observer.badChange.mend()
  for (const { metadata } of api.all(NODES).filter(isSuspectOfRun))
    api.patch(NODES, { name: metadata.name }, { spec: { unschedulable: null } })
}

export async function runRetirement(world: World, scenario: RetirementScenario, trace?: Trace): Promise<Verdict[]> {
  const { api, observer, outages } = world
  const { repeats, mends, ingredients } = scenario
  const { verdicts } = observer
  world.stopOperator()
  prepare(world, scenario)
  const rules = new RetirementRules(api, observer, scenario)
  const run = runOf(world, scenario, rules)
  const kills = ingredients.flatMap(({ killRunAfter = [] }) => killRunAfter)
  for (let repeat = 0; repeat <= repeats && verdicts.length === 0; repeat++) {
    if (repeat > 0 && repeat === repeats && mends) mend(world)
    // The CLI refuses a resume while a suspect node is cordoned.
    if (api.all(NODES).some(isSuspectOfRun)) continue
    const result = await attempt(world, run, kills, trace)
    if (result.phase === 'Refused') {
      rules.refused(result.message)
      break
    }
    rules.ended(result)
    observer.ended({ ...result, frozen: '' }, rules.undone())
    for (const message of outages.untruths(result)) verdicts.push({ kind: 'Untruth', message })
    if (result.phase === 'Succeeded') break
  }
  return verdicts
}
