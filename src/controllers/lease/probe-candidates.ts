/**
 * Probes a member's health just before it is handed to a lease. If the probe is slow, other free members are probed in
 * parallel, so that one hanging member does not delay the lease.
 */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import { accepts, candidatesOf } from '../../core/lease/candidates.ts'
import type { LeaseObserved } from '../../core/lease/observed.ts'
import type { ControllerDeps } from '../deps.ts'
import { memberOf } from '../instance/member-target.ts'
import type { Binder } from './binder.ts'

const HEDGE_AFTER_MS = 250
/**
 * The maximum number of other members that are probed. It limits the extra load when all probes are slow because the
 * host is overloaded.
 */
const MAX_HEDGES = 4

interface ProbeContext {
  readonly deps: ControllerDeps
  readonly binder: Binder
  readonly observed: LeaseObserved
}

/**
 * Probes the chosen member, and others if it is slow. Resolves when any member has passed, or the chosen one has
 * failed. The results are stored in `deps.probes`.
 */
export async function probeCandidates(context: ProbeContext, first: ClusterInstance): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const pending = new Set<ClusterInstance>()
  const others = alternatives(context.observed, first)
  let cancelHedge: (() => void) | undefined
  const start = (instance: ClusterInstance | undefined): void => {
    if (instance === undefined) return
    pending.add(instance)
    cancelHedge = context.deps.clock.setTimer(HEDGE_AFTER_MS, () => start(others.next().value))
    isHealthy(context.deps, instance).then((healthy) => {
      // Members whose probe started earlier and is still running count as unhealthy until they respond.
      if (healthy && pending.has(instance)) passOverUpTo(instance)
      pending.delete(instance)
      record(context, instance, healthy)
      if (healthy || instance === first) resolve()
    }, reject)
  }
  const passOverUpTo = (winner: ClusterInstance): void => {
    for (const instance of pending) {
      if (instance === winner) break
      record(context, instance, false)
    }
    pending.clear()
  }
  start(first)
  await promise.finally(() => cancelHedge?.())
}

function* alternatives(observed: LeaseObserved, first: ClusterInstance): Generator<ClusterInstance, undefined> {
  const { pool, lease } = observed
  if (pool === undefined) return
  const usable = candidatesOf(pool, observed.instances, observed).filter(
    (one) => one.uid !== first.metadata.uid && accepts(lease, one),
  )
  for (const { instance } of usable.slice(0, MAX_HEDGES)) yield instance
}

async function isHealthy(deps: ControllerDeps, instance: ClusterInstance): Promise<boolean> {
  const member = memberOf(deps, instance)
  return member?.backend !== undefined && (await member.backend.probe(member.target)).healthy
}

function record(
  { deps, binder, observed }: ProbeContext,
  { metadata: { uid } }: ClusterInstance,
  healthy: boolean,
): void {
  const before = deps.probes.get(uid)
  deps.probes.set(uid, { healthy, at: deps.clock.now() })
  if (before?.healthy === false || !healthy) binder.invalidate(observed.lease.spec.poolRef)
}
