/** Lives through a month with the product's own run, and notes what has really happened beside what each channel has said. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { DAY_MS } from '../../../src/base/day.ts'
import type { HistoryEntry } from '../../../src/core/maintain/history.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { readHistory } from '../../../src/runs/history-store.ts'
import { updateLease } from '../../../src/runs/run-lock.ts'
import { type RunWorld, runVirtually, type VirtualRun } from '../../support/harness/virtual-run.ts'
import type { Cell } from '../../support/safeguards/cell.ts'
import { deployment } from '../../support/safeguards/hazard.ts'
import { runCell } from '../../support/safeguards/run-cell.ts'
import { WAYS } from '../../support/safeguards/ways.ts'
import { isPoweredOff, type Stored } from '../clusters/api-server.ts'
import { type Fault, type Month, NIGHTS, OLDER_THAN_DAYS } from './month.ts'

const OPENS_MS = 3 * 3_600_000
export const WINDOW_MS = 120_000
export const COMMAND_MS = 40_000
/** How long after the opening of the window it is noon. */
const NOON_MS = 9 * 3_600_000
const LATE_MS = 30 * 60_000
const SETTLING_MS = 70_000
const CHANNELS = { webhook: 'webhook', heartbeat: 'webhook', slack: 'slack', pagerduty: 'pagerDuty' } as const

export interface Night {
  readonly opens: number
  /** The nodes whose machine has had no patch within the period, when the window opens. */
  readonly due: readonly string[]
  /** `content` is the text of the script when the command began. */
  readonly commands: { node: string; at: number; isBad: boolean; content: string; hasSucceeded?: boolean }[]
  /** The text of the script when the process began. */
  content?: string
  /** When Kobe has cordoned a node that it had not changed tonight. */
  readonly drains: { node: string; at: number }[]
  /** The bodies that the receivers have accepted. */
  readonly messages: { channel: string; body: Stored }[]
  /** How the process has ended. `Ok` is the exit code 0. */
  exit: string
  /** The nodes that claim a success from this night, once it is over. */
  claimed: readonly string[]
  /** The nodes that are cordoned when the night is over, and the history at that time. */
  cordoned: readonly string[]
  history: readonly HistoryEntry[]
  /** What a person has done at the following noon. `lacking` are the machines that have not had the urgent change after that. */
  urgent?: { exit: string; lacking: readonly string[] }
}

interface Life {
  readonly world: RunWorld
  readonly cell: Cell
  readonly month: Month
  /** When each machine last had a patch. Kobe never reads this. */
  readonly patchedAt: Map<string, number>
  /** The script of the urgent change, and the machines that have had it. */
  readonly fixed: { content: string; readonly nodes: Set<string> }
}

const namesOf = ({ api }: Cell): string[] =>
  api.all(NODES).flatMap(({ metadata: { name } }) => (name.startsWith('worker-') ? name : []))

function markPods(cell: Cell, app: string, metadata: object): void {
  for (const pod of cell.pods(app)) cell.api.patch(PODS, pod.metadata, { metadata })
}

function rebuild({ cell, patchedAt, fixed }: Life, name: string): void {
  const { metadata, spec, status } = cell.node(name)
  const own = Object.entries(metadata.annotations).filter(([key]) => key.startsWith('sim.'))
  const annotations = Object.fromEntries(own.filter(([key]) => key !== NODE_ANNOTATIONS.noImage))
  const labels = Object.fromEntries(Object.entries(metadata.labels).filter(([key]) => !key.includes('load-balancers')))
  cell.api.delete(NODES, { name })
  cell.api.create(NODES, { metadata: { name, annotations, labels }, spec: { providerID: spec.providerID }, status })
  patchedAt.delete(name)
  fixed.nodes.delete(name)
}

/** Begins or ends a fault that lies in the cluster. The others lie in the run, or in its command. */
async function switchFault(life: Life, { kind, node }: Fault, isOn: boolean): Promise<void> {
  const { cell } = life
  const freezes = isOn ? [{ id: 'audit', requestedBy: 'bob', since: '' }] : []
  const switches: Partial<Record<Fault['kind'], () => unknown>> = {
    blocked: () => markPods(cell, kind, { annotations: { 'karpenter.sh/do-not-disrupt': isOn ? 'true' : null } }),
    longJob: () => markPods(cell, 'job', { labels: { 'kobe.kunobi.ninja/drain': isOn ? 'wait-completed' : null } }),
    dying: () => cell.request(node, isOn ? 'Stopping' : 'Starting'),
    frozen: () => updateLease(cell.api.client(), (holder) => ({ holder, requests: { freezes } })),
    rebuilt: () => isOn && rebuild(life, node),
    joins: () => isOn && cell.launch('worker-new', {}),
  }
  await switches[kind]?.()
}

async function liveNight(life: Life, index: number, night: Night): Promise<void> {
  const { world, cell, month, patchedAt } = life
  const { clock } = cell
  const active = (kind: Fault['kind']) =>
    month.faults.find((one) => one.kind === kind && one.from <= index && index < one.to)
  const hasBegun = (kind: Fault['kind']): boolean => month.faults.some((one) => one.kind === kind && one.from <= index)
  if (active('late')) await clock.skip(LATE_MS)
  const startedAt = clock.now()
  const isTimeFor = (kind: Fault['kind']): boolean =>
    clock.now() >= startedAt + (active(kind)?.seconds ?? Infinity) * 1000
  const refused = new Set<string>()
  const isRewritten = (): boolean =>
    hasBegun('rewritten') || (active('rewrittenAtNight') ? isTimeFor('rewrittenAtNight') : hasBegun('rewrittenAtNight'))
  const contentNow = (): string => (isRewritten() ? 'new' : 'old')
  const crashesOn = (node: string): boolean => !!active('crashes') || active('crashesOnNode')?.node === node
  night.content = contentNow()
  const { error, isKilled } = await runVirtually(world, {
    options: {
      scheduled: true,
      soak: '5s',
      nodeTimeout: '3m',
      jobTimeout: month.jobTimeout ?? '10m',
      olderThan: `${OLDER_THAN_DAYS}d`,
      maxFailed: month.maxFailed,
      hasDefaultGroup: true,
    },
    content: night.content,
    editedScript: () => (contentNow() === night.content ? undefined : 'patch'),
    ...(month.faults.some(({ kind }) => kind.startsWith('crashes')) && {
      onlyIf: (node) => (crashesOn(node) ? 'ModuleNotFoundError' : 0),
    }),
    script: hasBegun('edited') ? 'edited' : 'patch',
    // Nobody is there to say what has become of a command.
    assumeDone: [],
    windows: [{ start: '03:00', end: '03:02' }],
    receivers: Object.entries(CHANNELS).map(([name, type]) => ({ name, type, isHeartbeat: name === 'heartbeat' })),
    post(channel, body) {
      // A receiver that fails asks for each message to be sent again.
      const key = channel + JSON.stringify(body)
      if (active('receiversFail') && !refused.has(key)) return refused.add(key) && 429
      return night.messages.push({ channel, body }) && 200
    },
    diesWhen: () => isTimeFor('killed'),
    isCancelledWhen: () => isTimeFor('cancelled'),
    async command(node) {
      const command: Night['commands'][number] = {
        node,
        at: clock.now(),
        isBad: hasBegun('badScript'),
        content: contentNow(),
      }
      night.commands.push(command)
      await clock.after(COMMAND_MS)
      command.hasSucceeded = active('failing')?.node !== node && active('dying')?.node !== node
      if (command.hasSucceeded) patchedAt.set(node, clock.now())
      if (command.isBad) cell.patchNode(node, { metadata: { annotations: { [NODE_ANNOTATIONS.noImage]: 'true' } } })
      return Number(!command.hasSucceeded)
    },
  })
  night.exit = isKilled ? 'Killed' : (error?.kind ?? 'Ok')
  await clock.advance(COMMAND_MS)
  night.claimed = namesOf(cell).filter((name) => {
    const { outcome, time } = JSON.parse(cell.node(name).metadata.annotations[Annotation.lastMaintenance] ?? '{}')
    return outcome === 'Succeeded' && Date.parse(time) >= night.opens
  })
  night.cordoned = namesOf(cell).filter((name) => cell.node(name).spec.unschedulable)
  night.history = (await readHistory(cell.api.client()))?.runs ?? []
}

async function applyUrgentChange({ world, cell, fixed, month }: Life, night: Night): Promise<void> {
  await cell.clock.skip(night.opens + NOON_MS - SETTLING_MS - cell.clock.now())
  await cell.clock.advance(SETTLING_MS)
  const apply = (more: VirtualRun) =>
    runVirtually(world, {
      options: { change: 'urgent', isAppliedOnce: true, soak: '5s', nodeTimeout: '3m', jobTimeout: '2m' },
      script: 'fix',
      content: fixed.content,
      assumeDone: [],
      async command(node) {
        await cell.clock.after(COMMAND_MS)
        if (isPoweredOff(cell.node(node))) return 1
        return fixed.nodes.add(node) && 0
      },
      ...more,
    })
  let { error } = await apply({})
  if (
    error === undefined &&
    month.correctsUrgent &&
    fixed.content === 'first' &&
    namesOf(cell).every((name) => fixed.nodes.has(name))
  ) {
    fixed.content = 'corrected'
    fixed.nodes.clear()
    const again = await apply({})
    error = (again.error?.advice.fix.includes('--retry-changed') ? await apply({ retriesChanged: true }) : again).error
  }
  night.urgent = { exit: error?.kind ?? 'Ok', lacking: namesOf(cell).filter((name) => !fixed.nodes.has(name)) }
}

async function liveNights(life: Life): Promise<Night[]> {
  const { cell, month, patchedAt } = life
  const { clock } = cell
  const nights: Night[] = []
  let isPersonAtWork = false
  cell.api.listeners.push(({ object, old }) => {
    const { name } = object.metadata
    const isCordoned = object.kind === 'Node' && old && !old.spec.unschedulable && object.spec.unschedulable
    const isSuspect = Annotation.suspectedBy in (object.metadata.annotations ?? {})
    if (isCordoned && !isSuspect && !isPersonAtWork) nights.at(-1)?.drains.push({ node: name, at: clock.now() })
  })
  const firstOpening = Math.ceil(clock.now() / DAY_MS) * DAY_MS + OPENS_MS
  for (let index = 0; index < NIGHTS; index++) {
    const opens = firstOpening + index * DAY_MS
    await clock.skip(opens - SETTLING_MS - clock.now())
    for (const fault of month.faults.filter(({ from, to }) => index === from || index === to))
      await switchFault(life, fault, index === fault.from)
    await clock.advance(opens - clock.now())
    const due = namesOf(cell).filter((name) => (patchedAt.get(name) ?? 0) <= opens - OLDER_THAN_DAYS * DAY_MS)
    nights.push({
      opens,
      due,
      commands: [],
      drains: [],
      messages: [],
      exit: 'Killed',
      claimed: [],
      cordoned: [],
      history: [],
    })
    await liveNight(life, index, nights.at(-1)!)
    isPersonAtWork = index >= (month.urgentFrom ?? NIGHTS) && nights.every(({ urgent }) => urgent?.exit !== 'Ok')
    if (isPersonAtWork) await applyUrgentChange(life, nights.at(-1)!)
    isPersonAtWork = false
  }
  return nights
}

export async function liveMonth(month: Month): Promise<Night[]> {
  const pinned = (app: string, kind: Fault['kind']) =>
    month.faults.flatMap((one) => (one.kind === kind ? deployment(app, 1, { homes: [Number(one.node.slice(7))] }) : []))
  const apps = [deployment('web', month.workers), ...pinned('blocked', 'blocked'), ...pinned('job', 'longJob')]
  let nights: Night[] = []
  await runCell(
    { chosen: month.workers, apps, expects: () => ({ ends: 'either' }) },
    {
      ...WAYS.maintain,
      ...(month.hasControlNodes && { hasControlNodes: true }),
      async run(world, cell) {
        world.stopOperator()
        nights = await liveNights({
          world,
          cell,
          month,
          patchedAt: new Map(),
          fixed: { content: 'first', nodes: new Set() },
        })
        return { phase: 'Failed' }
      },
    },
  )
  return nights
}
