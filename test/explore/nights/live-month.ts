/** Lives through a month with the product's own run, and notes what has really happened beside what each channel has said. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { DAY_MS } from '../../../src/base/day.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { readHistory } from '../../../src/runs/history-store.ts'
import { updateLease } from '../../../src/runs/run-lock.ts'
import {
  type Desk,
  deskFor,
  eventOf,
  NOTIFY,
  printedLine,
  runLine,
  valuesOfFlag,
} from '../../support/harness/virtual-cli.ts'
import { ONLY_IF, type RunWorld, runVirtually, type VirtualRun } from '../../support/harness/virtual-run.ts'
import type { Cell } from '../../support/safeguards/cell.ts'
import { deployment } from '../../support/safeguards/hazard.ts'
import { runCell } from '../../support/safeguards/run-cell.ts'
import { WAYS } from '../../support/safeguards/ways.ts'
import { isPoweredOff } from '../clusters/api-server.ts'
import { type Fault, type Month, NIGHTS, OLDER_THAN_DAYS } from './month.ts'
import { COMMAND_MS, hasPaged, type Night } from './night.ts'

const OPENS_MS = 3 * 3_600_000
/** How long after the opening of the window it is noon. */
const NOON_MS = 9 * 3_600_000
const LATE_MS = 30 * 60_000
const SETTLING_MS = 70_000
const START_MS = 400
const EARLY_MS = 4_000
const EXITS: Record<number, string> = { 0: 'Ok', 2: 'Invalid', 5: 'Postponed', 6: 'Lost', 9: 'Failed', 11: 'Refused' }
const CONTEXT = ['--context', 'prod']

interface Life {
  readonly world: RunWorld
  readonly cell: Cell
  readonly desk: Desk
  readonly month: Month
  /** The faults of the month, which a person may end early. */
  readonly faults: { -readonly [Key in keyof Fault]: Fault[Key] }[]
  /** Set once somebody has corrected the bad script. */
  isCorrected: boolean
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

/** Every other night prints JSON. */
function scheduledLine({ month, faults }: Life, index: number): string[] {
  const isEdited = faults.some(({ kind, from }) => kind === 'edited' && from <= index)
  const options = `--scheduled --yes --soak 5s --settle-time 0s --node-timeout 3m --report report.json`
  return [
    ...`kobe node maintain ${options} --older-than ${OLDER_THAN_DAYS}d --max-failed ${month.maxFailed}`.split(' '),
    ...[...CONTEXT, '--job-timeout', month.jobTimeout ?? '10m', '--window', '03:00-03:02 UTC'],
    ...NOTIFY.flatMap((receiver) => ['--notify', receiver]),
    ...(faults.some(({ kind }) => kind.startsWith('crashes')) ? ['--only-if', ONLY_IF.join(' ')] : []),
    ...(index % 2 === 1 ? ['--output', 'json'] : []),
    ...['--', 'sh', 'patch.sh', '{node}', ...(isEdited ? ['edited'] : [])],
  ]
}

async function lookAfter({ cell, desk }: Life, night: Night): Promise<void> {
  night.claimed = namesOf(cell).filter((name) => {
    const { outcome, time } = JSON.parse(cell.node(name).metadata.annotations[Annotation.lastMaintenance] ?? '{}')
    return outcome === 'Succeeded' && Date.parse(time) >= night.opens
  })
  night.cordoned = namesOf(cell).filter((name) => cell.node(name).spec.unschedulable)
  night.history = (await readHistory(cell.api.client()))?.runs ?? []
  const [file = 'report.json'] = valuesOfFlag(night.words, '--report')
  night.report = JSON.parse(desk.read(file) ?? 'null') ?? undefined
  desk.write(file, 'null')
  for (const more of [[], ['--change', 'scheduled']]) {
    const { stdout } = await runLine(desk, ['kobe', 'node', 'status', ...CONTEXT, ...more, '-o', 'json'])
    night.statuses = [...night.statuses, JSON.parse(stdout).nodes]
  }
}

async function liveNight(life: Life, index: number, night: Night): Promise<void> {
  const { desk, cell, faults, patchedAt } = life
  const { clock } = cell
  const active = (kind: Fault['kind']) => faults.find((one) => one.kind === kind && one.from <= index && index < one.to)
  const hasBegun = (kind: Fault['kind']): boolean => faults.some((one) => one.kind === kind && one.from <= index)
  if (active('late')) await clock.skip(LATE_MS)
  const startedAt = clock.now()
  const isTimeFor = (kind: Fault['kind']): boolean =>
    clock.now() >= startedAt + (active(kind)?.seconds ?? Infinity) * 1000
  const refused = new Set<string>()
  const isRewritten = (): boolean =>
    hasBegun('rewritten') || (active('rewrittenAtNight') ? isTimeFor('rewrittenAtNight') : hasBegun('rewrittenAtNight'))
  const contentNow = (): string => (isRewritten() ? 'new' : 'old') + (life.isCorrected ? ', corrected' : '')
  const crashesOn = (node: string): boolean => !!active('crashes') || active('crashesOnNode')?.node === node
  const isBad = hasBegun('badScript') && !life.isCorrected
  night.faults = [
    ...faults.flatMap(({ kind }) => (active(kind) ? kind : [])),
    ...(isBad ? (['badScript'] as const) : []),
  ]
  night.content = contentNow()
  desk.write('patch.sh', night.content)
  const stopRewriting = clock.setTimer((active('rewrittenAtNight')?.seconds ?? 0) * 1000, () =>
    desk.write('patch.sh', contentNow()),
  )
  const line = await runLine(desk, night.words, () => ({
    onlyIf: (node) => (crashesOn(node) ? 'ModuleNotFoundError' : 0),
    post(channel, body) {
      // A receiver that fails asks for each message to be sent again.
      const key = channel + JSON.stringify(body)
      if (active('receiversFail') && !refused.has(key)) return refused.add(key) && 429
      return night.messages.push({ channel, body }) && 200
    },
    diesWhen: () => isTimeFor('killed'),
    isCancelledWhen: () => isTimeFor('cancelled'),
    async command(node) {
      const command: Night['commands'][number] = { node, at: clock.now(), isBad, content: contentNow() }
      night.commands.push(command)
      await clock.after(COMMAND_MS)
      command.hasSucceeded = active('failing')?.node !== node && active('dying')?.node !== node
      if (command.hasSucceeded) patchedAt.set(node, clock.now())
      if (hasBegun('badScript'))
        cell.patchNode(node, { metadata: { annotations: { [NODE_ANNOTATIONS.noImage]: isBad ? 'true' : null } } })
      return Number(!command.hasSucceeded)
    },
  }))
  stopRewriting()
  night.exit = line.exitCode === undefined ? 'Killed' : (EXITS[line.exitCode] ?? 'Interrupted')
  Object.assign(night, { endedAt: clock.now(), output: line.stdout + line.stderr })
  Object.assign(night, { result: eventOf(line, 'result'), printed: printedLine(line) })
  await clock.advance(COMMAND_MS)
  await lookAfter(life, night)
}

/** Ends the faults that have begun, if the night has paged somebody who is there. Returns the line that they will paste. */
function answerPage(life: Life, index: number, night: Night): string[] | undefined {
  const { month, faults } = life
  const bad = faults.find(({ kind, from }) => kind === 'badScript' && from <= index)
  const isAnswered = index >= (month.attendedFrom ?? NIGHTS) && hasPaged(night)
  life.isCorrected ||= bad !== undefined && (isAnswered || index + 1 >= bad.from + (month.correctsAfter ?? NIGHTS))
  if (!isAnswered) return undefined
  for (const fault of faults) if (fault.from <= index) fault.to = Math.min(fault.to, index + 1)
  night.isAnswered = true
  return night.printed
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
  let pasted: string[] | undefined
  for (let index = 0; index < NIGHTS; index++) {
    const opens = firstOpening + index * DAY_MS
    await clock.skip(opens - SETTLING_MS - clock.now())
    for (const fault of life.faults.filter(({ from, to }) => index === from || index === to))
      await switchFault(life, fault, index === fault.from)
    await clock.advance(opens + (month.startsEarly ? -EARLY_MS : START_MS) - clock.now())
    const due = namesOf(cell).filter((name) => (patchedAt.get(name) ?? 0) <= opens - OLDER_THAN_DAYS * DAY_MS)
    const night: Night = {
      ...{ opens, due, faults: [], isPasted: pasted !== undefined, words: pasted ?? scheduledLine(life, index) },
      ...{ commands: [], drains: [], messages: [], exit: 'Killed', endedAt: opens, output: '' },
      ...{ claimed: [], cordoned: [], history: [], statuses: [] },
    }
    nights.push(night)
    await liveNight(life, index, night)
    pasted = answerPage(life, index, night)
    isPersonAtWork = index >= (month.urgentFrom ?? NIGHTS) && nights.every(({ urgent }) => urgent?.exit !== 'Ok')
    if (isPersonAtWork) await applyUrgentChange(life, night)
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
        using desk = deskFor({ clock: world.clock, worlds: new Map([['prod', world]]), silent: new Set() })
        nights = await liveNights({
          world,
          cell,
          desk,
          month,
          faults: month.faults.map((one) => ({ ...one })),
          isCorrected: false,
          patchedAt: new Map(),
          fixed: { content: 'first', nodes: new Set() },
        })
        return { phase: 'Failed' }
      },
    },
  )
  return nights
}
