/** Waits until the pools report that they are warm. */
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import type { Informer } from '../../kube/cache/informer.ts'

export interface PoolSummary {
  readonly name: string
  readonly ready: number
  readonly leased: number
  /** Members that should be warm. */
  readonly target: number
  readonly details: string
  /** True if the pool is being deleted, stalled, failing or full of quarantined members, so waiting for it is pointless. */
  readonly blocked: boolean
}

export function summarize(pool: ClusterPool): PoolSummary {
  const { spec, status } = pool
  const problem = problemOf(pool)
  return {
    name: pool.metadata.name,
    ready: status?.ready ?? 0,
    leased: status?.leased ?? 0,
    target: spec.scaling === undefined ? (spec.size ?? 3) : (spec.scaling.minReady ?? 1),
    details: `${detailsOf(pool)}${problem === undefined ? '' : `; ${problem}`}`,
    blocked: problem !== undefined,
  }
}

function detailsOf({ spec, status }: ClusterPool): string {
  const backend = spec.backend?.type ?? 'k3s'
  const isolation = spec.backend?.embedded?.isolation
  return `${backend}${isolation === undefined ? '' : ` (${isolation})`}, Kubernetes ${spec.cluster.version}, phase ${status?.phase ?? 'Unknown'}`
}

function problemOf({ metadata, status }: ClusterPool): string | undefined {
  if (metadata.deletionTimestamp !== undefined) return 'being deleted'
  const stalled = findCondition(status?.conditions, ConditionType.Stalled)
  if (stalled?.status === 'True') return `stalled: ${stalled.message}`
  const capacity = findCondition(status?.conditions, ConditionType.CapacityBlocked)
  if (capacity?.reason === Reason.Quarantined && status?.creating === 0)
    return `${capacity.message}: see \`kobe quarantine list\``
  return status?.phase === 'Failing' ? `failing: ${status.lastFailureReason ?? 'see `kobe explain pool`'}` : undefined
}

export const isSettled = ({ ready, leased, target, blocked }: PoolSummary): boolean =>
  blocked || ready + leased >= target

/** Resolves when Ready plus Leased members reach the target in every pool that is not blocked, or on abort. */
export function waitWarm(
  pools: Informer<ClusterPool>,
  signal: AbortSignal,
  /** The minimum number of pools, because the cache may not contain a new pool yet. */
  { atLeast }: { readonly atLeast: number },
  onChange: (pools: readonly PoolSummary[]) => void,
): Promise<void> {
  return new Promise((resolve) => {
    let unsubscribe = (): void => undefined
    const finish = () => {
      unsubscribe()
      signal.removeEventListener('abort', finish)
      resolve()
    }
    const check = () => {
      const summaries = pools.list().map(summarize)
      onChange(summaries)
      if (signal.aborted || (summaries.length >= atLeast && summaries.every(isSettled))) finish()
    }
    signal.addEventListener('abort', finish, { once: true })
    unsubscribe = pools.on(check)
    check()
  })
}
