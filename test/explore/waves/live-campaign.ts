/** Lives through a campaign: a schedule starts the product's own round every night, and people act at noon. */

import { DAY_MS } from '../../../src/base/day.ts'
import { updateLease } from '../../../src/runs/run-lock.ts'
import { deskFor } from '../../support/harness/virtual-cli.ts'
import { inFleet } from '../../support/harness/virtual-round.ts'
import type { Stored } from '../clusters/api-server.ts'
import { type Campaign, HOUR_MS, type Mishap, WINDOW_MS } from './campaign.ts'
import type { Span, Story } from './chronicle.ts'
import { type Life, lasting, later, passUntil, plan } from './life.ts'
import { OPENS_MS, perform, start } from './lines.ts'
import { flap, join, observe, scaleDown } from './machines.ts'
import { liveNoon, putInBadScript } from './people.ts'

const NOON_MS = 9 * HOUR_MS

const isKobesWrite = ({ kind, metadata, spec }: Stored, old: Stored | undefined): boolean =>
  kind === 'Node' ||
  (metadata.namespace === 'kube-system' && (kind !== 'Lease' || spec.holderIdentity !== old?.spec.holderIdentity))

function killAfter({ fleet, running }: Life, writes: number): void {
  let left = writes
  for (const { api } of fleet.worlds.values())
    api.listeners.push(({ object, old }) => {
      const [line, process] = running.entries().next().value ?? []
      if (line?.verb === 'maintain' && isKobesWrite(object, old) && --left === 0) process!.life.abort()
    })
}

function schedule(life: Life, opens: number, { kind, context, atMs, forMs, nights, writes }: Mishap): void {
  const { worlds, silent } = life.fleet
  const turns: Partial<Record<Span['kind'], (isOn: boolean) => unknown>> = {
    silent: (isOn) => (isOn ? silent.add(context) : silent.delete(context)),
    frozen: (isOn) =>
      updateLease(worlds.get(context)!.api.client(), (holder, requests) => ({
        holder,
        requests: { ...requests, freezes: isOn ? [{ id: 'audit', requestedBy: 'bob', since: '' }] : [] },
      })),
  }
  const state = (own: Span['kind'], from: number, ms: number) => () =>
    plan(life, opens + from, () => lasting(life, { kind: own, context }, ms, (isOn) => turns[own]?.(isOn)))
  const plans: Partial<Record<Mishap['kind'], () => void>> = {
    killed: () => plan(life, opens - 1, () => killAfter(life, writes)),
    secondPerson: () => plan(life, opens + atMs, () => life.isEdited || life.running.size === 0 || start(life)),
    silent: state('silent', atMs, forMs),
    frozen: state('frozen', atMs, forMs),
    stopped: state('silent', HOUR_MS, nights * DAY_MS),
    frozenForDays: state('frozen', HOUR_MS, nights * DAY_MS),
    holiday: state('unattended', HOUR_MS, nights * DAY_MS),
  }
  plans[kind]?.()
}

async function actByRoutine(life: Life, { kind, context }: Campaign['routines'][number]): Promise<void> {
  if (kind === 'flaps') return await flap(life, context)
  // No autoscaler runs in a stopped cluster.
  if (life.fleet.silent.has(context)) return
  join(life, context)
  if (kind === 'replaces') later(life, 60_000, () => scaleDown(life, context))
}

async function liveNights(life: Life): Promise<void> {
  const { nights, mishaps, routines, flaw } = life.story.campaign
  const firstOpening = Math.ceil(life.fleet.clock.now() / DAY_MS) * DAY_MS + OPENS_MS
  for (const mishap of mishaps) schedule(life, firstOpening + mishap.night * DAY_MS, mishap)
  for (const routine of routines) plan(life, firstOpening + routine.atMs, () => actByRoutine(life, routine))
  for (let night = 0; night < nights; night++) {
    const opens = firstOpening + night * DAY_MS
    const late = mishaps.find((one) => one.kind === 'startsLate' && one.night === night)
    await passUntil(life, opens + (late ? WINDOW_MS - 1_000 - late.atMs : 0))
    if (night === flaw?.night) putInBadScript(life)
    await perform(life, {})
    await passUntil(life, opens + NOON_MS)
    await liveNoon(life, night)
  }
}

export const liveCampaign = (campaign: Campaign): Promise<Story> =>
  inFleet(campaign.sizes, async (clusters) => {
    using fleet = deskFor(clusters)
    const story: Story = { campaign, machines: [], calls: [], cordons: [], harms: [], spans: [], lines: [], edits: [] }
    const life: Life = {
      ...{ fleet, story, agenda: [], running: new Map(), broken: new Map() },
      ...{ script: 1, waves: campaign.waves, isEdited: false, stirredAt: 0 },
    }
    for (const context of fleet.worlds.keys()) observe(life, context)
    await liveNights(life)
    return story
  })
