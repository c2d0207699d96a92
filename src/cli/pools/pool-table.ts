/** Prints the table of pools for `kobe status` and `kobe pools`. */

import { plural } from '../../base/plural.ts'
import type { PoolView } from '../../client/api.ts'
import type { Attention } from '../../wording/describe-attention.ts'
import { failureState, stalledCause } from '../../wording/describe-revision.ts'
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

const FAILURES: Readonly<Record<string, string>> = {
  UpgradeFailed: 'has a failed upgrade',
  TemplateFailed: 'has a template that does not work',
}

function printNotice(output: Output, view: PoolView, printed: readonly Attention[]): void {
  const { name, notice, outdated, untried } = view
  const stalled = stalledCause(view)
  const isNew = !printed.some(({ pool, reason }) => pool === name && reason === (stalled ?? notice)?.reason)
  const state = FAILURES[stalled?.reason ?? ''] ?? `is stalled (${stalled?.reason})`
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
  return [pool.name, phaseCell(pool), ...[...counts, pool.queueDepth].map((count) => String(count ?? 0))]
}

/** Shows a failure in place of a phase that sounds harmless, and after a phase that names another problem. */
function phaseCell(pool: PoolView): string {
  const { phase = 'Unknown' } = pool
  const failure = failureState(pool)
  if (failure === undefined) return phase
  return ['Failing', 'Backoff', 'Quarantined'].includes(phase) ? `${phase},${failure}` : failure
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
