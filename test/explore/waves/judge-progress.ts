/** Judges whether the change gets to the nodes, and what users are told if it does not: the rules Arrival and NoStarving. */

import { DAY_MS } from '../../../src/base/day.ts'
import { dueSince, isSilent, isWhole, type Line, type Machine, nameOf, type Story } from './chronicle.ts'

/** Returns how long a node may stay due while nothing goes wrong: for the open round, its own, and one more bake time. */
function allowanceOf({ waves }: Line): number {
  const bakes = waves.slice(0, -1).map(({ bakeMs }) => Math.ceil(bakeMs / DAY_MS) + 1)
  const approvals = waves.filter(({ needsApproval }) => needsApproval).length
  const round = bakes.reduce((sum, nights) => sum + nights, 1 + approvals)
  // People need three nights to lift the rejection of a script that they trust.
  return (2 * round + Math.max(...bakes) + 3) * DAY_MS
}

/** Returns the times of everything that may delay a round. */
function disturbancesOf({ spans, harms, edits, lines }: Story): { from: number; to: number }[] {
  return [
    ...spans.filter(({ kind }) => kind !== 'flapping'),
    ...harms,
    ...edits.map(({ at, isBad }, index) => ({ from: at, to: isBad ? (edits[index + 1]?.at ?? Infinity) : at })),
    ...lines.filter(({ end, verb }) => end === 'Killed' || verb === 'abort'),
  ]
}

function lateAt(story: Story, line: Line, calmSince: number): string[] {
  const limit = line.to - allowanceOf(line)
  if (calmSince > limit) return []
  const late = story.machines.filter(
    (one) => one.goneAt > line.to && dueSince(story, one, line.script, line.to) < limit,
  )
  return [
    ...late.map(
      (one) => `${nameOf(one)} stays due although nothing is wrong; the night says: ${line.end} ${line.error}`,
    ),
    ...(line.end === 'Succeeded' ? line.cordoned : []).map((one) => `${nameOf(one)} stays cordoned`),
  ]
}

export function judgeArrival(story: Story): string[] {
  const { lines, spans, machines, campaign } = story
  const disturbances = disturbancesOf(story)
  const calmUntil = Math.min(
    ...[...disturbances, ...spans].map(({ from }) => from),
    ...machines.map(({ goneAt }) => goneAt),
    ...(campaign.mishaps.some(({ kind }) => kind === 'secondPerson' || kind === 'startsLate') ? [0] : []),
  )
  return lines.flatMap((line) => {
    if (line.end === 'Crashed') return `a process crashes: ${line.error}`
    if (!isWhole(line)) return []
    if (line.to < calmUntil && line.end !== 'Succeeded' && line.end !== 'Unfinished')
      return `a night is ${line.end} before anything has gone wrong: ${line.error}`
    return lateAt(story, line, Math.max(0, ...disturbances.flatMap(({ from, to }) => (from <= line.to ? to : []))))
  })
}

/** Every message of a round has a row for each cluster. One that calls the cluster finished warns nobody. */
const warnsOf = ({ messages }: Line, context: string): boolean =>
  messages.some(
    ({ event, message }) =>
      event !== 'Succeeded' && new RegExp(String.raw`\b${context}\b(?!: (Finished|Baking|Idle))`).test(message),
  )

const MARGIN_MS = 3 * DAY_MS

/**
 * A node that has been due for nearly a period has missed that period's change. One that has just joined may wait a little
 * longer, because the round that it has missed is ended only after a period.
 */
export function judgeStarving(story: Story): string[] {
  const { periodMs } = story.campaign
  if (periodMs === undefined) return []
  const nights = story.lines.filter(isWhole)
  function starves(machine: Machine, { to, script }: Line): boolean {
    const { context, joinedAt, goneAt } = machine
    const due = dueSince(story, machine, script, to)
    const from = to - periodMs! + (due === joinedAt ? -MARGIN_MS : MARGIN_MS)
    if (goneAt <= to || due >= from || isSilent(story, context, from, to)) return false
    return !nights.some((one) => one.to >= from && one.to <= to && warnsOf(one, context))
  }
  return nights
    .flatMap((night) => story.machines.filter((one) => starves(one, night)))
    .map((one) => `${nameOf(one)} has missed the change of a period, and no message has named its cluster`)
}
