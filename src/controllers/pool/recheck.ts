/** Plans again just before a member is recycled, to confirm the decision. */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { CLUSTER_INSTANCES } from '../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { PoolAction } from '../../core/pool/action.ts'
import type { PoolObserved } from '../../core/pool/observed.ts'
import { planPool } from '../../core/pool/plan-pool.ts'
import { observePool, type PoolPass } from './observe.ts'

type Recycle = Extract<PoolAction, { kind: 'RecycleInstance' }>

/**
 * Reports whether a new plan still recycles this member, which a lease may have taken since the first plan.
 *
 * Recycling an outdated Ready member also relies on other members staying Ready, but the write has a precondition only
 * on the recycled one. In that case the members are listed from the API server. A stale cache could still show a
 * deleted member, and the number of Ready members would drop below `minReadyDuringUpgrade`.
 */
export async function stillPlanned(pass: PoolPass, action: Recycle): Promise<boolean> {
  const observed = action.cause === Reason.DriftedReady ? await observeExactly(pass) : observe(pass)
  if (observed === undefined) return false
  return planPool(observed, pass.now).actions.some(
    (again) => again.kind === 'RecycleInstance' && again.uid === action.uid && again.cause === action.cause,
  )
}

function observe({ deps, expectations, observed }: PoolPass): PoolObserved | undefined {
  const { namespace = '', name } = observed.pool.metadata
  return observePool(deps, expectations, { namespace, name })
}

/**
 * Observes the pool with its members listed from the API server. Leases and reservations are read after that list,
 * because a member that a lease chose during the list is about to be taken.
 */
async function observeExactly(pass: PoolPass): Promise<PoolObserved | undefined> {
  const before = observe(pass)
  if (before === undefined) return undefined
  const { caches, departures } = pass.deps
  const listed = await listMembers(pass, before)
  const instances = listed
    .filter((one) => !departures.isReserving(one))
    .flatMap(({ metadata }) => caches.instances.get(metadata.namespace, metadata.name) ?? [])
  const after = observe(pass)
  return after === undefined ? undefined : { ...after, instances }
}

/** Lists a pool's members from the API server by their pool label. A member whose label was removed is added from the cache. */
async function listMembers({ deps }: PoolPass, { pool, instances }: PoolObserved): Promise<ClusterInstance[]> {
  const { namespace, name, uid } = pool.metadata
  const labelSelector = `${Label.pool}=${name}`
  const { items } = await deps.client.list(CLUSTER_INSTANCES, omitUndefined({ namespace, labelSelector }))
  const listed = items.filter(({ spec }) => spec.poolRef?.name === name && (spec.poolRef.uid ?? uid) === uid)
  for (const instance of listed) deps.caches.instances.record(instance)
  return [...listed, ...instances.filter(({ metadata }) => metadata.labels?.[Label.pool] !== name)]
}
