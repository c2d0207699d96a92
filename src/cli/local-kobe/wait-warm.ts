/** Waits, during the start of `kobe up`, until every pool has its target number of members. */

import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { InstancePhase } from '../../api/v1alpha1/phases.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { runsContainers, runsUpstream } from '../../api/v1alpha1/runs-containers.ts'
import { describePause, describePin, stallOf } from '../../core/pool/revisions/history.ts'
import type { RunningOperator } from '../../operator/operator.ts'
import type { PoolFile } from './pool-file.ts'

export interface PoolSummary {
  readonly name: string
  readonly ready: number
  readonly leased: number
  /** The number of members that the pool should keep Ready. */
  readonly target: number
  readonly details: string
  /** True if waiting for the pool is pointless, for example because it is being deleted, stalled or failing. */
  readonly blocked: boolean
  /** True if a lease could still get a member of an earlier template. Set only for the pool that the options of `kobe up` describe. */
  readonly isOutdated?: boolean
  /** What is wrong with the file of `--pool-file`. Set only for that file's pool. */
  readonly mistake?: string
}

/** The pool that the options describe, through `--pool-file`, `--strict` or `--containers`. */
type RequestedPool = Pick<PoolFile, 'name'> & Partial<PoolFile>

type Caches = Pick<RunningOperator['caches'], 'pools' | 'instances' | 'bootstraps'>

/**
 * Summarizes the pool that the options describe. Only members of its current template count as ready; the counts in the
 * pool's status lag behind, and include older members.
 */
function summarizeRequested(
  pool: ClusterPool,
  caches: Caches,
  { mistakeIn, missingBootstrap }: RequestedPool,
): PoolSummary {
  const { metadata, status } = pool
  const summary = summarize(pool)
  if (status === undefined || status.observedGeneration !== metadata.generation)
    return { ...summary, ready: 0, blocked: metadata.deletionTimestamp !== undefined, isOutdated: true }
  // A paused pool is judged by its plain counts, because it creates no members of the requested template.
  if (status.pause !== undefined) return summary
  // A missing BootstrapConfig ends the wait, but does not count as a mistake in the pool file, because a script may
  // create it once `kobe up` has started.
  const missing = missingBootstrap?.(pool, caches.bootstraps.list())
  if (missing !== undefined) return { ...summary, details: missing.message, blocked: true }
  const error = mistakeIn?.(pool)
  const mistake = error && `${error.message}: ${error.why}`
  if (mistake !== undefined) return { ...summary, details: mistake, blocked: true, mistake }
  const free = caches.instances
    .list()
    .filter((one) => one.spec.poolRef?.name === metadata.name && one.status?.phase === InstancePhase.Ready)
  const current = free.filter((one) => one.status?.specHash === status.currentSpecHash).length
  return { ...summary, ready: Math.min(summary.ready, current), isOutdated: current < free.length }
}

export function summarize(pool: ClusterPool): PoolSummary {
  const { spec, status } = pool
  const problem = problemOf(pool)
  const own = ownSizeOf(pool)
  return {
    name: pool.metadata.name,
    ready: status?.ready ?? 0,
    leased: status?.leased ?? 0,
    target: Math.max(own, (spec.forecast && status?.forecast?.size) ?? 0),
    details: [
      detailsOf(pool),
      problem,
      status && describePin(pool.metadata.name, status),
      status && describePause(pool.metadata.name, status),
    ]
      .filter(Boolean)
      .join('; '),
    blocked: problem !== undefined,
  }
}

const ownSizeOf = ({ spec, status }: ClusterPool): number =>
  status?.schedule?.size ?? (spec.scaling === undefined ? (spec.size ?? 3) : (spec.scaling.minReady ?? 1))

function detailsOf({ spec, status }: ClusterPool): string {
  const backend = spec.backend?.type ?? 'k3s'
  const containers = runsUpstream(spec.backend) ? 'containers, upstream' : 'containers'
  const isolation = runsContainers(spec.backend) ? containers : spec.backend?.embedded?.isolation
  return `${backend}${isolation === undefined ? '' : ` (${isolation})`}, Kubernetes ${spec.cluster.version}, phase ${status?.phase ?? 'Unknown'}`
}

function problemOf(pool: ClusterPool): string | undefined {
  const { metadata, status } = pool
  if (metadata.deletionTimestamp !== undefined) return 'being deleted'
  const stalled = stallOf(pool)
  if (stalled !== undefined) return `stalled: ${stalled.message}`
  const capacity = findCondition(status?.conditions, ConditionType.CapacityBlocked)
  if (capacity?.reason === Reason.Quarantined && status?.creating === 0)
    return `${capacity.message}: see \`kobe quarantine list\``
  return status?.phase === 'Failing' ? `failing: ${status.lastFailureReason ?? 'see `kobe explain pool`'}` : undefined
}

export const isSettled = ({ ready, leased, target, blocked, isOutdated }: PoolSummary): boolean =>
  blocked || (ready + leased >= target && !isOutdated)

/** Resolves when every pool is settled (see `isSettled`), or when `signal` aborts. */
export function waitWarm(
  caches: Caches,
  signal: AbortSignal,
  /** `atLeast` is the minimum number of pools to wait for, because the cache may not contain a new pool yet. */
  { atLeast, requested }: { readonly atLeast: number; readonly requested: RequestedPool | undefined },
  onChange: (pools: readonly PoolSummary[]) => void,
): Promise<void> {
  const { pools, instances } = caches
  return new Promise((resolve) => {
    const subscriptions: (() => void)[] = []
    const finish = () => {
      for (const unsubscribe of subscriptions) unsubscribe()
      signal.removeEventListener('abort', finish)
      resolve()
    }
    const check = () => {
      const summaries = pools
        .list()
        .map((pool) =>
          pool.metadata.name === requested?.name ? summarizeRequested(pool, caches, requested) : summarize(pool),
        )
      onChange(summaries)
      if (signal.aborted || (summaries.length >= atLeast && summaries.every(isSettled))) finish()
    }
    signal.addEventListener('abort', finish, { once: true })
    subscriptions.push(pools.on(check), instances.on(check))
    check()
  })
}
