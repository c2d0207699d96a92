/** Holds what changes while a campaign is lived through, and moves its clock. */

import type { Desk, LineProcess } from '../../support/harness/virtual-cli.ts'
import type { Campaign } from './campaign.ts'
import type { Call, Line, Machine, Span, Story } from './chronicle.ts'

export interface Life {
  readonly fleet: Desk
  readonly story: Story
  /** What is going to happen, in order. Timers would not do, because a jump of the clock fires them all at its end. */
  readonly agenda: { at: number; act: () => unknown }[]
  readonly running: Map<Line, LineProcess>
  /** The machines on which pods fail now, with the call that has broken each. */
  readonly broken: Map<Machine, Call>
  /** The file. */
  script: number
  waves: Campaign['waves']
  badScript?: number
  /** Set from an edit of an included file until a node has got the new script. */
  isEdited: boolean
  /** When a node was last added, removed, stopped or started. */
  stirredAt: number
}

export function plan({ agenda }: Life, at: number, act: () => unknown): void {
  const next = agenda.findIndex((one) => one.at > at)
  agenda.splice(next < 0 ? agenda.length : next, 0, { at, act })
}

export const later = (life: Life, ms: number, act: () => unknown): void => plan(life, life.fleet.clock.now() + ms, act)

export async function actOnAgenda({ agenda, fleet }: Life): Promise<void> {
  while (agenda[0] !== undefined && agenda[0].at <= fleet.clock.now()) await agenda.shift()!.act()
}

/** A node that is off stays Ready for 70 seconds in these clusters. */
export const SETTLING_MS = 75_000
const STEP_MS = 5_000

/** Passes the time in which no process runs. It jumps only once the clusters show what has happened to them. */
export async function passUntil(life: Life, until: number): Promise<void> {
  const { clock } = life.fleet
  while (clock.now() < until) {
    const gap = Math.min(until, life.agenda[0]?.at ?? until) - clock.now()
    const isQuiet = clock.now() > life.stirredAt + SETTLING_MS
    await (isQuiet && gap > STEP_MS ? clock.skip(gap - STEP_MS) : clock.advance(Math.min(Math.max(gap, 0), STEP_MS)))
    await actOnAgenda(life)
  }
}

/** Begins a state of a cluster, unless that is in it already, and plans its end. */
export async function lasting(
  life: Life,
  { kind, context }: Pick<Span, 'kind' | 'context'>,
  ms: number,
  turn: (isOn: boolean) => unknown,
): Promise<void> {
  const { story, fleet } = life
  const from = fleet.clock.now()
  if (story.spans.some((one) => one.kind === kind && one.context === context && one.to > from)) return
  const span = { kind, context, from, to: Number.POSITIVE_INFINITY }
  story.spans.push(span)
  later(life, ms, () => Object.assign(span, { to: fleet.clock.now() }) && turn(false))
  await turn(true)
}
