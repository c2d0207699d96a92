/** Polls a pool once a second until it reaches a goal or stalls. */

import type { KobeApi, PoolView } from '../../client/api.ts'
import { ignoreError } from '../../client/errors.ts'
import { poll } from '../../client/poll.ts'
import { stalledPoolError } from '../../client/wait-for-lease.ts'
import { stalledCause } from '../../wording/describe-revision.ts'
import type { CommandContext } from '../define-command.ts'
import { describeTimeLeft } from '../terminal/progress.ts'
import { usageError } from '../user-error.ts'

interface PoolGoal {
  readonly name: string
  holds(pool: PoolView): boolean
}

export function parsePoolGoal(text: string): PoolGoal {
  const ready = /^ready(?:=(\d+))?$/.exec(text)
  if (ready !== null) return { name: text, holds: (pool) => pool.ready >= Number(ready[1] ?? 1) }
  if (text === 'healthy') return { name: text, holds: isHealthy }
  if (text === 'empty') {
    return {
      name: text,
      holds: (pool) =>
        pool.ready + pool.leased + pool.creating + pool.recycling + pool.unhealthy + pool.quarantined === 0,
    }
  }
  throw usageError(`unknown pool state: ${text}`, 'use healthy, ready, ready=<n> or empty')
}

const isHealthy = (pool: PoolView): boolean =>
  (pool.phase === 'Healthy' || pool.phase === 'Idle') &&
  !pool.unproven &&
  !cannotRefill(pool) &&
  stallOf(pool) === undefined

/**
 * Returns true if the pool has no Ready member and fails to make new ones. Its phase can still be Healthy, because
 * leased members count towards that, although the next job would get no cluster.
 */
const cannotRefill = ({ ready, notice }: PoolView): boolean =>
  ready === 0 && (notice?.reason === 'GateNotReady' || notice?.reason === 'CreateFailed')

function stallOf(pool: PoolView): PoolView['stalled'] {
  const cause = stalledCause(pool)
  if (pool.failing === undefined || (cause !== undefined && cause.reason !== 'TemplateFailed')) return cause
  return { reason: 'CreateFailed', message: pool.failing }
}

/** A failed first template ends only a wait for `healthy`, because the pool's members may still become Ready. */
const endsWait = ({ reason }: NonNullable<PoolView['stalled']>, goals: readonly PoolGoal[]): boolean =>
  reason !== 'TemplateFailed' || goals.every(({ name }) => name === 'healthy')

interface PoolWait {
  readonly name: string
  /** The states to wait for. The wait ends when any one of them is reached. */
  readonly goals: readonly PoolGoal[]
  readonly timeoutMs: number | undefined
}

/**
 * Waits until the pool reaches one of the goals, and returns it. Returns undefined if the goal `empty` was reached by
 * deleting the pool.
 * @throws KobeError if the pool stalls, the timeout passes, or the API fails.
 */
export function waitForPool(
  { output, signal }: CommandContext,
  api: KobeApi,
  { name, goals, timeoutMs }: PoolWait,
): Promise<PoolView | undefined> {
  const wanted = goals.map((goal) => goal.name).join(' or ')
  let wasSeen = false
  // A missing pool counts as `empty` only if it was seen earlier in this wait, because a name that never existed is more likely a typo.
  const ifDeleted = ignoreError(
    ({ reason }) => reason === 'pool_not_found' && wasSeen && goals.some((goal) => goal.name === 'empty'),
  )
  return poll<PoolView | undefined>(api, {
    signal,
    timeoutMs,
    intervalMs: 1_000,
    read: (retries) => api.call('getPool', { params: { name } }, retries).catch(ifDeleted),
    isDone(pool, leftMs) {
      wasSeen = true
      if (pool === undefined || goals.some((goal) => goal.holds(pool))) return true
      const stall = stallOf(pool)
      if (stall !== undefined && endsWait(stall, goals)) throw stalledPoolError(pool, stall)
      const text = `${name}: waiting for ${wanted} - ${describePool(pool)}${describeTimeLeft(leftMs)}`
      if (leftMs > 0) output.progress(text, { pool })
      return false
    },
    timedOut: (last) => ({
      message: `pool ${name} did not become ${wanted} in time`,
      why: last && describePool(last),
      fix: `see \`kobe explain pool ${name}\` and \`kobe plan pool ${name}\``,
    }),
  })
}

function describePool(pool: PoolView): string {
  const { phase, ready, leased, creating, recycling, queueDepth, unproven, notice } = pool
  const counts = `${ready} ready, ${leased} leased, ${creating} creating, ${recycling} recycling`
  const upgrade = unproven || cannotRefill(pool) ? `; ${notice?.message ?? 'the new template has not worked yet'}` : ''
  // The phase only counts members, so `Healthy` would contradict the wait.
  const state = unproven && phase === 'Healthy' ? 'Unproven' : (phase ?? 'Unknown')
  return `${state}: ${counts}, ${queueDepth} in the queue${upgrade}`
}
