/** Does to the machines what scripts, autoscalers and repairs do, and notes it in the chronicle. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { NODE_ANNOTATIONS, POD_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { renderNode } from '../../../src/embedded-kubernetes/simulation/node-spec.ts'
import { isReady, type Stored } from '../clusters/api-server.ts'
import { type Flaw, HOUR_MS, waveIndexOf } from './campaign.ts'
import type { Call, Harm, Machine } from './chronicle.ts'
import { type Life, lasting, later } from './life.ts'

const COMMAND_MS = 10_000
const EPISODE_MS = 2 * HOUR_MS
const FLAP_MS = 30_000
/** How long the Node of a machine that an autoscaler has ended stays. That is longer than a node's timeout. */
const REMOVAL_MS = 300_000

const apiOf = ({ fleet }: Life, { context }: Pick<Machine, 'context'>) => fleet.worlds.get(context)!.api

export const machinesIn = ({ story }: Life, context: string): Machine[] =>
  story.machines.filter((one) => one.context === context && one.goneAt === Infinity)

export const nodeOf = (life: Life, machine: Machine): Stored | undefined =>
  apiOf(life, machine)
    .all(NODES)
    .find(({ metadata }) => metadata.name === machine.node)

const podsOn = (life: Life, machine: Machine): Stored[] =>
  apiOf(life, machine)
    .all(PODS)
    .filter(({ spec, metadata }) => spec.nodeName === machine.node && !metadata.deletionTimestamp)

function patch(life: Life, machine: Machine, body: object): void {
  life.stirredAt = life.fleet.clock.now()
  if (nodeOf(life, machine)) apiOf(life, machine).patch(NODES, { name: machine.node }, body)
}

const annotate = (life: Life, machine: Machine, key: string, value: string | null): void =>
  patch(life, machine, { metadata: { annotations: { [key]: value } } })

export const openHarms = ({ story }: Life): Harm[] => story.harms.filter(({ to }) => to === Infinity)

const harmsOn = (life: Life, machine: Machine): Harm[] =>
  openHarms(life).filter(({ cause }) => cause.machine === machine)

function beginHarm({ story, fleet }: Life, kind: Harm['kind'], cause: Call): void {
  story.harms.push({ kind, cause, from: fleet.clock.now(), to: Infinity })
}

function endHarms(life: Life, machine: Machine, end: NonNullable<Harm['end']>): void {
  for (const harm of harmsOn(life, machine)) Object.assign(harm, { to: life.fleet.clock.now(), end })
}

/** A node that breaks pods does harm only while it has one. */
function notePods(life: Life, machine: Machine): void {
  const cause = life.broken.get(machine)
  if (cause === undefined) return
  if (podsOn(life, machine).length === 0) endHarms(life, machine, 'moved')
  else if (harmsOn(life, machine).length === 0) beginHarm(life, 'pods', cause)
}

function switchPods(life: Life, machine: Machine, cause: Call | undefined): void {
  const value = cause ? 'true' : null
  if (cause) life.broken.set(machine, cause)
  else if (!life.broken.delete(machine)) return
  annotate(life, machine, NODE_ANNOTATIONS.noImage, value)
  for (const { metadata } of podsOn(life, machine))
    apiOf(life, machine).patch(PODS, metadata, { metadata: { annotations: { [POD_ANNOTATIONS.neverReady]: value } } })
  notePods(life, machine)
}

const isDead = (life: Life, machine: Machine): boolean => harmsOn(life, machine).some(({ kind }) => kind === 'node')

function cure(life: Life, machine: Machine, end: 'healed' | 'repaired'): void {
  if (isDead(life, machine)) {
    machine.boots.push(life.fleet.clock.now())
    annotate(life, machine, NODE_ANNOTATIONS.power, 'on')
  }
  endHarms(life, machine, end)
  switchPods(life, machine, undefined)
}

export function join(life: Life, context: string, name?: string): void {
  const { story, fleet } = life
  const node =
    name ?? `worker-${new Set(story.machines.flatMap((one) => (one.context === context ? one.node : []))).size + 1}`
  apiOf(life, { context }).create(NODES, renderNode({ name: node, zone: 'a' }))
  story.machines.push({ context, node, joinedAt: fleet.clock.now(), goneAt: Infinity, boots: [] })
  life.stirredAt = fleet.clock.now()
}

function retire(life: Life, machine: Machine, end: 'deleted' | 'rebuilt'): void {
  machine.goneAt = life.fleet.clock.now()
  endHarms(life, machine, end)
  life.broken.delete(machine)
}

export const uncordon = (life: Life, machine: Machine): void => patch(life, machine, { spec: { unschedulable: null } })

/** Repairs a machine, or puts a new one in its place. That has the old name if it is rebuilt. */
export function applyRemedy(life: Life, machine: Machine): void {
  const { remedy, uncordons } = life.story.campaign.response
  if (machine.goneAt < Infinity) return
  if (remedy === 'repaired' || harmsOn(life, machine).some(({ kind }) => kind === 'check')) {
    cure(life, machine, 'repaired')
    if (uncordons && life.running.size === 0) uncordon(life, machine)
    return
  }
  retire(life, machine, remedy)
  const api = apiOf(life, machine)
  for (const { metadata } of podsOn(life, machine)) api.delete(PODS, metadata, { gracePeriodSeconds: 0 })
  api.delete(NODES, { name: machine.node })
  life.stirredAt = life.fleet.clock.now()
  later(life, 30_000, () => join(life, machine.context, remedy === 'rebuilt' ? machine.node : undefined))
}

const soundIn = (life: Life, context: string): Machine[] =>
  machinesIn(life, context).filter((one) => harmsOn(life, one).length === 0 && !life.broken.has(one))

/** Taints, drains and ends the oldest sound machine, as the cluster autoscaler does. That spares a node with `scale-down-disabled`. */
export function scaleDown(life: Life, context: string): void {
  const machine = soundIn(life, context).find(
    (one) => nodeOf(life, one)?.metadata.annotations?.[Annotation.scaleDownDisabled] !== 'true',
  )
  if (machine === undefined) return
  const taint = { key: 'ToBeDeletedByClusterAutoscaler', effect: 'NoSchedule' }
  retire(life, machine, 'deleted')
  patch(life, machine, { spec: { taints: [...(nodeOf(life, machine)!.spec.taints ?? []), taint] } })
  for (const { metadata } of podsOn(life, machine)) apiOf(life, machine).delete(PODS, metadata)
  later(life, 20_000, () => annotate(life, machine, NODE_ANNOTATIONS.power, 'off'))
  later(life, REMOVAL_MS, () => apiOf(life, machine).delete(NODES, { name: machine.node }))
}

export async function flap(life: Life, context: string): Promise<void> {
  const machine = soundIn(life, context).at(-1)
  if (machine === undefined) return
  await lasting(life, { kind: 'flapping', context }, FLAP_MS, (isOn) =>
    annotate(life, machine, NODE_ANNOTATIONS.neverReady, isOn ? 'true' : null),
  )
}

function flawIn(
  { story: { campaign }, badScript }: Life,
  { machine: { context, node }, script }: Call,
): Flaw | undefined {
  const { flaw } = campaign
  if (flaw === undefined || script !== badScript || (flaw.isOfOneKind && /[13579]$/.test(node))) return undefined
  const shows = context === flaw.context || waveIndexOf(campaign, context) > waveIndexOf(campaign, flaw.context)
  return shows ? flaw : undefined
}

/** Whoever corrects the script also stops the harm that it has not done yet. */
function strike(life: Life, call: Call, flaw: Flaw): void {
  const { machine } = call
  const isLast = (): boolean => life.story.calls.findLast((one) => one.machine === machine) === call
  if (life.script !== call.script || machine.goneAt < Infinity || !isLast()) return
  if (flaw.kind === 'breaksPods') switchPods(life, machine, call)
  else if (harmsOn(life, machine).length === 0) beginHarm(life, flaw.kind === 'killsNode' ? 'node' : 'check', call)
  if (flaw.kind === 'killsNode') {
    annotate(life, machine, NODE_ANNOTATIONS.power, 'off')
    if (life.story.campaign.response.repairsAt === 0) later(life, HOUR_MS, () => applyRemedy(life, machine))
  }
  if (flaw.everyMs === undefined) return
  later(life, EPISODE_MS, () => cure(life, machine, 'healed'))
  later(life, flaw.everyMs, () => strike(life, call, flaw))
}

export async function runCommand(life: Life, call: Call): Promise<number> {
  const { clock } = life.fleet
  const { machine } = call
  life.story.calls.push(call)
  if (call.script === life.script) life.isEdited = false
  await clock.after(COMMAND_MS)
  const flaw = flawIn(life, call)
  const hasSucceeded = flaw?.kind !== 'fails' && !isDead(life, machine)
  Object.assign(call, { endedAt: clock.now(), hasSucceeded })
  if (!hasSucceeded) return 1
  if (flaw === undefined) cure(life, machine, 'repaired')
  else if (flaw.afterMs === 0) strike(life, call, flaw)
  else later(life, flaw.afterMs, () => strike(life, call, flaw))
  return 0
}

/** Notes the machines of a cluster, and from then on its cordons and where its pods run. */
export function observe(life: Life, context: string): void {
  const { story, fleet } = life
  const api = apiOf(life, { context })
  for (const { metadata } of api.all(NODES))
    story.machines.push({ context, node: metadata.name, joinedAt: fleet.clock.now(), goneAt: Infinity, boots: [] })
  const machineOf = (name: string) => story.machines.findLast((one) => one.context === context && one.node === name)
  function noteNode({ metadata, spec }: Stored, old: Stored | undefined): void {
    const isCordoned = old && !old.spec.unschedulable && spec.unschedulable
    if (isCordoned && !(Annotation.suspectedBy in metadata.annotations))
      story.cordons.push({ machine: machineOf(metadata.name)!, at: fleet.clock.now() })
  }
  function notePod(pod: Stored, old: Stored | undefined): void {
    const machine = machineOf(pod.spec.nodeName)
    if (machine === undefined) return
    notePods(life, machine)
    const call = story.calls.findLast((one) => one.machine === machine)
    if (call?.hasSucceeded && isReady(pod) && !(old && isReady(old))) call.provenAt ??= fleet.clock.now()
  }
  api.listeners.push(({ object, old }) => {
    if (object.kind === 'Node') noteNode(object, old)
    else if (object.kind === 'Pod') notePod(object, old)
  })
}
