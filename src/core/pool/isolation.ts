/**
 * Decides whether a pool may lease members whose isolation rests on the host's NetworkPolicies. An API server accepts
 * those policies even if nothing enforces them, so Kobe must first have seen the host block a connection. That is kept
 * in the pool's status, so that a restart of Kobe holds no lease.
 */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import type { IsolationStatus } from '../../api/v1alpha1/pool-status.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import type { Note } from '../plan.ts'
import { bucketOf } from './member.ts'
import type { PoolObserved } from './observed.ts'

/** The member's own settings decide, because its pool may have been given another backend since. */
function reliesOnPolicies({ status }: ClusterInstance): boolean {
  const backend = status?.createdWith?.backend
  return backend?.type === 'vkobe' && backend.vkobe?.networkPolicy !== false
}

const permitsLeases = (isolation: IsolationStatus | undefined): boolean =>
  isolation?.state === 'Enforced' || isolation?.state === 'Accepted'

export const awaitsIsolation = (pool: ClusterPool, instance: ClusterInstance): boolean =>
  reliesOnPolicies(instance) && !permitsLeases(pool.status?.isolation)

const isAccepted = ({ pool, capabilities }: PoolObserved): boolean =>
  pool.spec.allowUnisolated === true || capabilities.allowsUnisolated === true

/** Returns the member on which the host is checked. It is the oldest free one, because a new pod may not have its rules yet. */
export function memberToCheck(observed: PoolObserved): ClusterInstance | undefined {
  if (isAccepted(observed)) return undefined
  const free = observed.instances.filter((one) => reliesOnPolicies(one) && bucketOf(one) === 'ready')
  const createdAt = ({ metadata }: ClusterInstance): string => metadata.creationTimestamp ?? ''
  return free.sort((left, right) => createdAt(left).localeCompare(createdAt(right)))[0]
}

/**
 * Returns the pool's `status.isolation`. A check without a result does not take back what was seen before. A failed
 * check is forgotten once no member is free, so that a pool that is scaled to zero notices a repaired host.
 */
export function isolationOf(observed: PoolObserved): IsolationStatus | undefined {
  const { pool, isolation: seen } = observed
  if (isAccepted(observed)) return { state: 'Accepted' }
  const stored = pool.status?.isolation?.state === 'Accepted' ? undefined : pool.status?.isolation
  const latest = seen === undefined || (seen.state === 'Unknown' && stored?.state === 'Enforced') ? stored : seen
  return latest === undefined || latest.state === 'Enforced' || memberToCheck(observed) ? latest : undefined
}

const ACCEPT = "set the pool's spec.allowUnisolated, or the chart's value vkobe.allowUnisolated, to true"

/** Returns why the pool leases none of its free members, or undefined if isolation is not the cause. */
function isolationNote(isolation: IsolationStatus | undefined): Note | undefined {
  if (permitsLeases(isolation)) return undefined
  if (isolation === undefined)
    return {
      reason: Reason.CheckingIsolation,
      message: 'checking that the host enforces NetworkPolicies',
      level: 'Info',
    }
  const message =
    isolation.state === 'NotEnforced'
      ? `no cluster is leased, because the host does not enforce NetworkPolicies: ${isolation.message}. Use a network plugin that enforces them. To let leased clusters reach every pod and node of the host instead, ${ACCEPT}`
      : `no cluster is leased, because Kobe cannot check that the host enforces NetworkPolicies: ${isolation.message}. Let the operator reach that pod. If you know that the host enforces them, ${ACCEPT}`
  return { reason: Reason.NotIsolated, message, level: 'Warning' }
}

export const unisolatedPool = ({ observed }: { readonly observed: PoolObserved }): Note | undefined =>
  memberToCheck(observed) && isolationNote(isolationOf(observed))

/** A check without a result stalls no pool, because clients give up on a stalled pool and the next check may succeed. */
export const stalledByHost = (facts: { readonly observed: PoolObserved }): Note | undefined =>
  isolationOf(facts.observed)?.state === 'NotEnforced' ? unisolatedPool(facts) : undefined
