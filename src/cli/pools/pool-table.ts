/** Prints the table of pools for `kobe status` and `kobe pools`. */

import { plural } from '../../base/plural.ts'
import type { PoolView } from '../../client/api.ts'
import type { Attention } from '../../client/describe-attention.ts'
import { stalledCause } from '../../client/describe-revision.ts'
import type { Output, OutputFormat } from '../terminal/output.ts'

const HEADER = ['POOL', 'PHASE', 'READY', 'LEASED', 'CREATING', 'RECYCLING', 'UNHEALTHY', 'QUARANTINED', 'QUEUE']
const WIDE_HEADER = [...HEADER, 'MODE', 'WARM', 'LIMIT', 'TTL', 'QUEUE TIMEOUT']

/**
 * Prints one row for each pool, followed by the pools' notices. A notice is skipped if the caller has already shown it
 * as one of the `printed` entries.
 */
export function printPools(
  output: Output,
  format: OutputFormat,
  pools: readonly PoolView[],
  printed: readonly Attention[] = [],
): void {
  const wide = format === 'wide'
  const rows = pools.map((pool) => [...poolRow(pool), ...(wide ? wideCells(pool) : [])])
  output.table(wide ? WIDE_HEADER : HEADER, rows)
  for (const pool of pools) printNotice(output, pool, printed)
}

function printNotice(output: Output, view: PoolView, printed: readonly Attention[]): void {
  const { name, notice, outdated, untried } = view
  const stalled = stalledCause(view)
  const isNew = !printed.some(({ pool, reason }) => pool === name && reason === (stalled ?? notice)?.reason)
  const state = view.failedUpgrade === undefined ? `is stalled (${stalled?.reason})` : 'has a failed upgrade'
  if (isNew && stalled !== undefined) output.note(`pool ${name} ${state}: ${stalled.message}`)
  else if (isNew && notice !== undefined) output.note(`pool ${name} (${notice.reason}): ${notice.message}`)
  if (untried) output.note(`pool ${name}: revision ${view.revision} is untried`)
  if (outdated)
    output.note(
      `pool ${name} has ${plural(outdated, 'outdated member')}: \`kobe explain pool ${name}\` shows what changed`,
    )
}

function poolRow(pool: PoolView): readonly string[] {
  const counts = [pool.ready, pool.leased, pool.creating, pool.recycling, pool.unhealthy, pool.quarantined]
  return [pool.name, pool.phase ?? 'Unknown', ...[...counts, pool.queueDepth].map((count) => String(count ?? 0))]
}

function wideCells({ policy }: PoolView): readonly string[] {
  return [
    policy.mode,
    String(policy.warmTarget),
    String(policy.ceiling ?? policy.maxClusters ?? policy.warmTarget),
    policy.ttl,
    policy.queueTimeout ?? 'none',
  ]
}
