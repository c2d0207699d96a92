/** A scenario for a pool, and its golden log: one line per change of the counts, with the notes that led to it. */

import type { PoolSpec } from '../../../src/api/v1alpha1/cluster-pool.ts'
import { SECOND } from '../../support/fixtures/builders.ts'
import { EDITS, toVersion } from '../pools/disturbances.ts'
import { restarted } from '../pools/steps.ts'
import { filledPool, type TimedWorld } from './timed-world.ts'

/** The virtual time between two samples, which is shorter than any boot. */
const SAMPLE_SECONDS = 3

export type Event =
  | { readonly at: number; readonly do: 'claim' | 'release'; readonly lease: string }
  | { readonly at: number; readonly do: 'upgrade'; readonly to: string }
  | { readonly at: number; readonly do: 'pause' | 'resume' | 'restart' }
  | { readonly at: number; readonly do: 'size'; readonly to: number }
  | { readonly at: number; readonly do: 'full' | 'room' }

export interface Scenario {
  /** Also the name of the golden file. */
  readonly name: string
  readonly spec: Partial<PoolSpec>
  /** Seconds after the pool has been filled. */
  readonly events: readonly Event[]
  /** Virtual seconds after the fill. Default 300. */
  readonly seconds?: number
}

/** Runs the scenario, and returns its log. */
export async function tell({ name, spec, events, seconds = 300 }: Scenario): Promise<string> {
  const world = await filledPool(spec)
  const lines = [`# ${name}: ${JSON.stringify(spec)}`]
  let [now, counts] = [0, countsOf(world)]
  const log = (text: string) => lines.push(`${String(now).padStart(4)} s  ${text}`)
  log(counts)
  for (const pending = [...events]; now < seconds;) {
    const next = Math.min(seconds, now + SAMPLE_SECONDS, pending[0]?.at ?? seconds)
    world.reasons.clear()
    await world.advance((next - now) * SECOND)
    now = next
    while (pending[0]?.at === now) {
      log(`* ${wordsOf(pending[0])}`)
      happen(world, pending.shift()!)
      await world.settle()
    }
    if (countsOf(world) === counts) continue
    counts = countsOf(world)
    log(world.reasons.size === 0 ? counts : `${counts}  [${[...world.reasons].join(' ')}]`)
  }
  return `${lines.join('\n')}\n`
}

function happen(world: TimedWorld, event: Event): void {
  if (event.do === 'claim' || event.do === 'release') world[event.do](event.lease)
  if (event.do === 'upgrade') world.edit(toVersion(event.to))
  if (event.do === 'restart') world.state = restarted(world.state)
  if (event.do === 'size') world.edit((spec) => ({ ...spec, size: event.to }))
  if (event.do === 'pause' || event.do === 'resume') world.edit(EDITS[event.do])
  if (event.do === 'full' || event.do === 'room') world.isHostFull = event.do === 'full'
}

function wordsOf(event: Event): string {
  if (event.do === 'claim') return `${event.lease} is asked for`
  if (event.do === 'release') return `${event.lease} is released`
  if (event.do === 'upgrade') return `the template becomes ${event.to}`
  if (event.do === 'restart') return 'the operator restarts'
  if (event.do === 'size') return `the size becomes ${event.to}`
  if (event.do === 'full' || event.do === 'room') return event.do === 'full' ? 'the host is full' : 'the host has room'
  return event.do === 'pause' ? 'the upgrade is paused' : 'the upgrade is resumed'
}

const BUCKETS = ['ready', 'leased', 'creating', 'recycling', 'unhealthy', 'quarantined'] as const

/** Counts by version: `ready 2xv1 1xv2`; buckets without members are left out. */
function countsOf(world: TimedWorld): string {
  const parts = BUCKETS.flatMap((bucket) => {
    const counts = [...Map.groupBy(world.versions(bucket), String)].map(([version, all]) => `${all.length}x${version}`)
    return counts.length === 0 ? [] : `${bucket} ${counts.join(' ')}`
  })
  const queue = world.state.leases.filter(({ status }) => (status?.phase ?? 'Pending') === 'Pending').length
  const waiting = queue === 0 ? '' : `, ${queue} waiting`
  return `${world.status.phase}: ${parts.join(', ') || 'no members'}${waiting}`
}
