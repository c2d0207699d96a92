/** A cluster on the virtual clock in which a test plays one night or one run after the other. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { DAY_MS } from '../../../src/base/day.ts'
import type { Stored } from '../../explore/clusters/api-server.ts'
import type { Cell } from '../safeguards/cell.ts'
import { deployment, type Hazard } from '../safeguards/hazard.ts'
import { runCell } from '../safeguards/run-cell.ts'
import { WAYS } from '../safeguards/ways.ts'
import { type RunWorld, runVirtually, type VirtualRun } from './virtual-run.ts'

const OPENS_MS = 3 * 3_600_000
const SETTLING_MS = 70_000

function nightsIn(world: RunWorld, cell: Cell) {
  const { clock, api } = world
  /** The nodes on which the command exits with 1. */
  const failing = new Set<string>()
  async function run(more: VirtualRun = {}) {
    const ran: string[] = []
    const sent: Stored[] = []
    const ended = await runVirtually(world, {
      assumeDone: [],
      receivers: [{ name: 'chat', type: 'webhook' }],
      post: (_receiver, body) => sent.push(body) && 200,
      async command(node) {
        ran.push(node)
        await clock.after(40_000)
        return Number(failing.has(node))
      },
      ...more,
      options: { soak: '2s', nodeTimeout: '3m', ...more.options },
    })
    const { error, message, isKilled } = ended
    return { ran, sent, last: sent.at(-1), exit: isKilled ? 'Killed' : (error?.kind ?? 'Ok'), error, message }
  }
  return {
    ...{ world, cell, failing, run },
    /** Waits until 03:00 of the next day, and starts the schedule of the change os-updates. */
    async night(more: VirtualRun = {}) {
      const opens = Math.ceil(clock.now() / DAY_MS) * DAY_MS + OPENS_MS
      await clock.skip(opens - SETTLING_MS - clock.now())
      await clock.advance(SETTLING_MS)
      return await run({
        ...more,
        options: { scheduled: true, change: 'os-updates', olderThan: '30d', ...more.options },
      })
    },
    cordoned: (): string[] => api.all(NODES).flatMap(({ metadata, spec }) => (spec.unschedulable ? metadata.name : [])),
  }
}

export type Nights = ReturnType<typeof nightsIn>

export async function inNights(act: (nights: Nights) => Promise<void>, more: Partial<Hazard> = {}): Promise<void> {
  await runCell(
    { chosen: 4, apps: [deployment('web', 4)], expects: () => ({ ends: 'either' }), ...more },
    {
      ...WAYS.maintain,
      async run(world, cell) {
        world.stopOperator()
        await act(nightsIn(world, cell))
        return { phase: 'Failed' }
      },
    },
  )
}
