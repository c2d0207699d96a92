/** Polls a pool once a second until it reaches a goal or stalls. */

import { setTimeout as pause } from 'node:timers/promises'
import type { KobeApi, PoolView } from '../client/api.ts'
import { KobeError } from '../client/errors.ts'
import { stalledPoolError } from '../client/stalled-pool.ts'
import type { CommandContext } from './define-command.ts'
import { describeTimeLeft } from './progress.ts'
import { EXIT, UserError } from './user-error.ts'

const POLL_INTERVAL_MS = 1_000

interface PoolGoal {
  readonly name: string
  holds(pool: PoolView): boolean
}

export function parsePoolGoal(text: string): PoolGoal {
  const ready = /^ready(?:=(\d+))?$/.exec(text)
  if (ready !== null) return { name: text, holds: (pool) => pool.ready >= Number(ready[1] ?? 1) }
  if (text === 'healthy') return { name: text, holds: ({ phase }) => phase === 'Healthy' }
  if (text === 'empty') {
    return {
      name: text,
      holds: (pool) =>
        pool.ready + pool.leased + pool.creating + pool.recycling + pool.unhealthy + pool.quarantined === 0,
    }
  }
  throw new UserError(`unknown pool state: ${text}`, {
    fix: 'use healthy, ready, ready=<n> or empty',
    exitCode: EXIT.usage,
  })
}

interface PoolWait {
  readonly name: string
  /** One of them is enough. */
  readonly goals: readonly PoolGoal[]
  readonly timeoutMs: number | undefined
}

/** Throws `KobeError`: `stalled`, `timeout` or an API error. */
export async function waitForPool(
  { output, signal }: CommandContext,
  api: KobeApi,
  { name, goals, timeoutMs = Number.POSITIVE_INFINITY }: PoolWait,
): Promise<PoolView> {
  const deadline = performance.now() + timeoutMs
  const wanted = goals.map((goal) => goal.name).join(' or ')
  for (;;) {
    const pool = await api.call('getPool', { params: { name } }, { signal })
    if (goals.some((goal) => goal.holds(pool))) return pool
    if (pool.stalled !== undefined) throw stalledPoolError(name, pool.stalled)
    if (performance.now() > deadline) {
      throw new KobeError('timeout', `pool ${name} did not become ${wanted} in time`, {
        why: describePool(pool),
        fix: `see \`kobe explain pool ${name}\` and \`kobe plan pool ${name}\``,
      })
    }
    output.progress(`${name}: waiting for ${wanted} - ${describePool(pool)}${describeTimeLeft(deadline)}`, { pool })
    await pause(POLL_INTERVAL_MS, undefined, { signal })
  }
}

function describePool({ phase, ready, leased, creating, recycling, queueDepth }: PoolView): string {
  const counts = `${ready} ready, ${leased} leased, ${creating} creating, ${recycling} recycling`
  return `${phase ?? 'Unknown'}: ${counts}, ${queueDepth} in the queue`
}
