/** Lives through a campaign with the product's own round. A person repeats the line, and mends what it complains of. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { updateLease } from '../../../src/runs/run-lock.ts'
import {
  awaitRounds,
  type Fleet,
  hasEnded,
  inFleet,
  nodesOf,
  type RoundProcess,
  startRound,
  type VirtualRound,
} from '../../support/harness/virtual-round.ts'
import type { VirtualRun } from '../../support/harness/virtual-run.ts'
import { isReady, type Stored } from '../clusters/api-server.ts'
import { type Campaign, type Mishap, waveIndexOf } from './campaign.ts'

export interface Call {
  readonly context: string
  readonly node: string
  /** 1 for the first script, and 2 for the mended one. */
  readonly script: number
  readonly at: number
  /** The number of the process that has made the call. */
  readonly process: number
  endedAt?: number
  hasSucceeded?: boolean
  /** When a pod first became Ready on the node afterwards. */
  provenAt?: number
  /** Set if the person has asked for this node's command again. */
  isRetried?: boolean
}

export interface Span {
  readonly kind: 'sick' | 'frozen' | 'silent'
  readonly context: string
  readonly from: number
  to: number
}

/** What has really happened. Kobe reads none of it. */
export interface Chronicle {
  readonly calls: Call[]
  /** When Kobe has cordoned a node in order to change it. */
  readonly cordons: { context: string; node: string; at: number }[]
  readonly spans: Span[]
  readonly processes: {
    from: number
    to: number
    end: string
    script: number
    only: string | undefined
    why?: string
  }[]
  /** The nodes that are cordoned at the end. */
  cordoned: string[]
}

interface Life {
  readonly fleet: Fleet
  readonly campaign: Campaign
  readonly chronicle: Chronicle
  readonly processes: RoundProcess[]
  script: number
  /** Set from an edit of the script until a process has been given `--retry-changed` and has got past its plan. */
  isEdited: boolean
}

const COMMAND_MS = 10_000
const LATER_MS = 45_000
const MAX_LINES = 16
const CHECK = { name: 'probe', role: 'Service', command: ['probe'] } as const

const annotate = ({ fleet }: Life, context: string, name: string, annotations: object) =>
  fleet.worlds.get(context)!.api.patch(NODES, { name }, { metadata: { annotations } })

const openSpans = ({ chronicle }: Life, kind: Span['kind']): Span[] =>
  chronicle.spans.filter((one) => one.kind === kind && one.to === Infinity)

function begin({ chronicle, fleet }: Life, kind: Span['kind'], context: string): Span {
  chronicle.spans.push({ kind, context, from: fleet.clock.now(), to: Infinity })
  return chronicle.spans.at(-1)!
}

function flawIn({ campaign }: Life, { context, script }: Call) {
  const { flaw } = campaign
  const shows =
    flaw && (context === flaw.context || waveIndexOf(campaign, context) > waveIndexOf(campaign, flaw.context))
  return shows && script === 1 ? flaw.kind : undefined
}

async function runCommand(life: Life, call: Call): Promise<number> {
  const { clock } = life.fleet
  const { context, node } = call
  life.chronicle.calls.push(call)
  await clock.after(COMMAND_MS)
  const flaw = flawIn(life, call)
  Object.assign(call, { endedAt: clock.now(), hasSucceeded: flaw !== 'fails' })
  annotate(life, context, node, { [NODE_ANNOTATIONS.noImage]: flaw === 'breaksPods' ? 'true' : null })
  if (flaw === 'killsNodeLater' || flaw === 'failsCheck')
    clock.setTimer(LATER_MS, () => {
      if (life.script > 1) return
      begin(life, 'sick', context)
      if (flaw === 'killsNodeLater') annotate(life, context, node, { [NODE_ANNOTATIONS.power]: 'off' })
    })
  return Number(!call.hasSucceeded)
}

function start(life: Life, more: Partial<VirtualRound> & Pick<VirtualRun, 'retry'> = {}): RoundProcess {
  const { fleet, campaign, chronicle, script, isEdited } = life
  const { isAppliedOnce, flaw, waves } = campaign
  const number = life.processes.length
  const runIn = (context: string): VirtualRun => ({
    options: {
      change: 'patch',
      soak: '5s',
      nodeTimeout: '3m',
      ...(isAppliedOnce ? { isAppliedOnce } : { olderThan: '30d' }),
    },
    script: flaw?.isMendedInPlace ? 'patch' : `patch-${script}`,
    retry: more.retry ?? [],
    checks: flaw?.kind === 'failsCheck' ? [CHECK] : [],
    answer: async () => Number(openSpans(life, 'sick').some((one) => one.context === context)),
    command: (node) => runCommand(life, { context, node, script, at: fleet.clock.now(), process: number }),
  })
  life.processes.push(startRound(fleet, { waves, runIn, isEdited, ...more }))
  chronicle.processes.push({ from: fleet.clock.now(), to: Infinity, end: 'Killed', script, only: more.only })
  return life.processes.at(-1)!
}

function record(life: Life, context: string): void {
  const { fleet, chronicle } = life
  fleet.worlds.get(context)!.api.listeners.push(({ object, old }) => {
    const at = fleet.clock.now()
    const { name, annotations = {} } = object.metadata
    const isCordoned = object.kind === 'Node' && old && !old.spec.unschedulable && object.spec.unschedulable
    if (isCordoned && !(Annotation.suspectedBy in annotations)) chronicle.cordons.push({ context, node: name, at })
    if (object.kind !== 'Pod' || !isReady(object) || (old && isReady(old))) return
    const call = chronicle.calls.findLast((one) => one.context === context && one.node === object.spec.nodeName)
    if (call?.hasSucceeded) call.provenAt ??= at
  })
}

const isKobesWrite = ({ kind, metadata, spec }: Stored, old: Stored | undefined): boolean =>
  kind === 'Node' ||
  (metadata.namespace === 'kube-system' && (kind !== 'Lease' || spec.holderIdentity !== old?.spec.holderIdentity))

function killAfter(life: Life, writes: number): void {
  let left = writes
  for (const { api } of life.fleet.worlds.values())
    api.listeners.push(({ object, old }) => {
      if (isKobesWrite(object, old) && --left === 0) life.processes.find((one) => !hasEnded(one))?.life.abort()
    })
}

function schedule(life: Life, { kind, context, atMs, forMs, writes }: Mishap): void {
  const { clock, worlds, silent } = life.fleet
  const lasting = (own: Span['kind'], turn: (isOn: boolean) => unknown): void => {
    clock.setTimer(atMs, () => {
      if (openSpans(life, own).some((one) => one.context === context)) return
      const span = begin(life, own, context)
      turn(true)
      clock.setTimer(forMs, () => Object.assign(span, { to: clock.now() }) && turn(false))
    })
  }
  const freeze = (isOn: boolean) =>
    updateLease(worlds.get(context)!.api.client(), (holder, requests) => ({
      holder,
      requests: { ...requests, freezes: isOn ? [{ id: 'audit', requestedBy: 'bob', since: '' }] : [] },
    }))
  if (kind === 'killed') killAfter(life, writes)
  if (kind === 'silent') lasting(kind, (isOn) => (isOn ? silent.add(context) : silent.delete(context)))
  if (kind === 'frozen') lasting(kind, freeze)
  if (kind === 'secondPerson')
    clock.setTimer(atMs, () => life.isEdited || life.processes.every(hasEnded) || start(life))
}

/** Waits for all processes, also for one that a second person starts meanwhile. */
async function awaitAll(life: Life): Promise<boolean> {
  const { fleet, processes, chronicle } = life
  const noteEnds = (): void => {
    for (const [at, one] of processes.entries()) {
      const { verdict = 'Killed', error } = one.outcome ?? {}
      const entry = chronicle.processes[at]!
      if (hasEnded(one) && entry.to === Infinity)
        Object.assign(entry, {
          to: fleet.clock.now(),
          end: verdict,
          why: error && `${error.message}: ${error.advice.why}`,
        })
    }
    if (!processes.every(hasEnded)) fleet.clock.setTimer(500, noteEnds)
  }
  noteEnds()
  const isInTime = await awaitRounds(fleet, processes)
  noteEnds()
  if (!isInTime)
    chronicle.processes.at(-1)!.why = `it hangs: ${processes.map(({ said }) => said.at(-1) ?? '').join(' ')}`
  return isInTime
}

/** The person powers the dead nodes on, restarts the service, and corrects the script. */
function mend(life: Life): void {
  for (const span of openSpans(life, 'sick')) span.to = life.fleet.clock.now()
  for (const { context, node } of life.chronicle.calls)
    annotate(life, context, node, { [NODE_ANNOTATIONS.power]: 'on' })
  life.isEdited = life.campaign.flaw!.isMendedInPlace
  life.script = 2
}

/** Returns the line that the error asks for, if that is a decision about single nodes. */
function decisionOn({ chronicle }: Life, { outcome }: RoundProcess): Parameters<typeof start>[1] {
  const { error, failedIn } = outcome ?? {}
  const advice = [error?.advice.fix, ...(error?.advice.retries ?? [])].join(' ')
  const named = `${error?.message} ${error?.advice.why} ${advice}`.match(/worker-\d+/g) ?? []
  const retry = advice.includes('--retry') ? [...new Set(named)] : []
  if (failedIn === undefined || retry.length === 0) return {}
  for (const call of chronicle.calls) if (call.context === failedIn && retry.includes(call.node)) call.isRetried = true
  return { only: failedIn, mode: 'resume', retry }
}

async function repeatLine(life: Life): Promise<void> {
  const { fleet, campaign, chronicle } = life
  const limits = campaign.mishaps.flatMap(({ kind, atMs }) => (kind === 'timeEnds' ? 1 + atMs : []))
  let decision: ReturnType<typeof decisionOn> = {}
  for (let line = 0; line < MAX_LINES; line++) {
    const process = start(life, { forMs: limits[line], ...decision })
    if (!(await awaitAll(life))) return
    const { verdict, round } = process.outcome ?? {}
    if (verdict === 'Succeeded' && decision?.only === undefined) return
    if (chronicle.calls.some(({ script }) => script === 2)) life.isEdited = false
    const hasShown = chronicle.calls.some((call) => call.endedAt && flawIn(life, call))
    const mends = life.script === 1 && hasShown && verdict === 'Failed' && round !== undefined
    if (mends) mend(life)
    decision = mends ? {} : decisionOn(life, process)
    await fleet.clock.advance(90_000)
  }
}

export const liveCampaign = (campaign: Campaign): Promise<Chronicle> =>
  inFleet(campaign.sizes, async (fleet) => {
    const chronicle: Chronicle = { calls: [], cordons: [], spans: [], processes: [], cordoned: [] }
    const life: Life = { fleet, campaign, chronicle, processes: [], script: 1, isEdited: false }
    for (const context of fleet.worlds.keys()) record(life, context)
    for (const mishap of campaign.mishaps) schedule(life, mishap)
    await repeatLine(life)
    chronicle.cordoned = [...fleet.worlds.keys()].flatMap((context) =>
      nodesOf(fleet, context).flatMap(({ metadata, spec }) =>
        spec.unschedulable ? `${context}/${metadata.name}` : [],
      ),
    )
    return chronicle
  })
