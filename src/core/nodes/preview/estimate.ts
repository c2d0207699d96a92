/**
 * Estimates the duration of a batch, for display only. The estimate comes from earlier rollouts, or else from the
 * provider's typical restart time. Without either, the duration is unknown.
 */

import { formatDuration, parseDuration } from '../../../api/duration.ts'
import { parseTimestamp } from '../../../api/timestamp.ts'
import type { NodeType } from '../../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../../api/v1alpha1/node-operation.ts'
import { plural } from '../../../base/plural.ts'
import type { ManagedClusterObserved } from '../model.ts'
import type { Capabilities } from '../provider-facts.ts'
import { nodeTimeoutMs } from '../state/run-facts.ts'
import { drainTimeoutOf, nodeTimeoutOf } from '../state/timeouts.ts'

export interface Pace {
  /** The estimated duration of one batch, in milliseconds. */
  readonly batchMs: number
  /** The minimum time between two batches, in milliseconds. */
  readonly bakeMs: number
  /** The additional time for a drain, in milliseconds. It is not added for the machines of an external etcd, which are not drained. */
  readonly drainMs: number
  readonly basis: string
  /** Set if there is no basis for an estimate, so that `batchMs` is only the upper limit `nodeTimeout`. */
  readonly isUnknown?: true
}

/** The maximum number of recent rollouts on which the estimate is based. */
const REMEMBERED = 5
/** The assumed duration of a drain if there is no earlier rollout. A shorter `drain.timeout` replaces it. */
const USUAL_DRAIN_MS = 30_000

export function paceOf({
  cluster,
  operations,
  capabilities,
}: Pick<ManagedClusterObserved, 'cluster' | 'operations'> & { readonly capabilities: Capabilities }): Pace {
  const { pace } = cluster.spec
  const bakeMs = parseDuration(pace.bakeTime ?? '0s') ?? 0
  const earlier = earlierBatches(operations)
  const median = earlier.toSorted((a, b) => a - b)[Math.floor(earlier.length / 2)]
  if (median !== undefined) {
    const basis = `${formatDuration(median)} a batch, the median of ${plural(earlier.length, 'earlier rollout')}`
    // The median already includes the bake time.
    return { batchMs: median, bakeMs: 0, drainMs: 0, basis }
  }
  if (capabilities.restartMs !== undefined) {
    const drainMs = Math.min(USUAL_DRAIN_MS, parseDuration(drainTimeoutOf(cluster.spec)) ?? USUAL_DRAIN_MS)
    const restart = formatDuration(capabilities.restartMs)
    const basis = `no rollout before: a restart of ${restart}, as the provider expects, and a drain of ${formatDuration(drainMs)}`
    return { batchMs: capabilities.restartMs, bakeMs, drainMs, basis }
  }
  const batchMs = nodeTimeoutMs(cluster)
  return {
    batchMs,
    bakeMs,
    drainMs: 0,
    isUnknown: true,
    basis: `Kobe estimates after the first node; at most nodeTimeout (${nodeTimeoutOf(cluster.spec)}) a batch`,
  }
}

/** Returns the milliseconds per batch of the latest successful rollouts, latest first. */
function earlierBatches(operations: readonly NodeOperation[]): number[] {
  const ended = operations.flatMap(({ spec, status }) => {
    const { startedAt = '', finishedAt = '', phase, counts } = status ?? {}
    const from = parseTimestamp(startedAt)
    const to = parseTimestamp(finishedAt)
    const batches = counts?.batches ?? 0
    const isGood = spec.type === 'Rollout' && phase === 'Succeeded' && batches > 0
    return isGood && from !== undefined && to !== undefined ? [{ to, batchMs: (to - from) / batches }] : []
  })
  return ended
    .toSorted((a, b) => b.to - a.to)
    .slice(0, REMEMBERED)
    .map(({ batchMs }) => Math.round(batchMs))
}

export const estimateBatch = ({ batchMs, bakeMs, drainMs }: Pace, type: NodeType): number =>
  batchMs + bakeMs + (type === 'etcd' ? 0 : drainMs)
