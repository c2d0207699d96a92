/** Takes a change through several generated clusters on one virtual clock, in the worker thread that this file is started as. */

import { parentPort, workerData } from 'node:worker_threads'
import type { Wave } from '../../../src/core/maintain/rounds/round.ts'
import { FakeClock } from '../../../test/support/fakes/fake-clock.ts'
import { hasEnded, startRound } from '../../../test/support/harness/virtual-round.ts'
import { type Fleet, type FleetOptions, startFleet } from './fleet.ts'
import { patchAndReboot } from './ways.ts'

/** The name of each context is the seed of its cluster. */
export interface RoundJob extends Pick<FleetOptions, 'fill' | 'places'> {
  readonly waves: readonly Wave[]
}

export interface MeasuredRound {
  readonly verdict: string
  readonly minutes: number
}

const MAX_ROUND_MS = 12 * 3_600_000

async function measure({ waves, ...options }: RoundJob): Promise<MeasuredRound> {
  const clock = new FakeClock()
  const worlds = new Map<string, Fleet>()
  for (const context of waves.flatMap(({ contexts }) => contexts))
    worlds.set(context, await startFleet({ ...options, seed: Number(context), operation: 'maintain' }, clock))
  const began = clock.now()
  const process = startRound(
    { clock, worlds, silent: new Set() },
    {
      waves,
      runIn: (context) => ({
        options: { change: 'patch', isAppliedOnce: true, maxUnavailable: options.places, reboots: true },
        command: (name) => patchAndReboot(worlds.get(context) as Fleet, name),
      }),
    },
  )
  while (!hasEnded(process) && clock.now() < began + MAX_ROUND_MS) await clock.advance(2_000)
  if (process.crash) throw process.crash
  const { verdict = 'Hung', error } = process.outcome ?? {}
  return {
    verdict: [verdict, error?.message, error?.advice.why].filter(Boolean).join(': '),
    minutes: (clock.now() - began) / 60_000,
  }
}

parentPort?.postMessage(await measure(workerData as RoundJob))
