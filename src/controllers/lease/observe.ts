/**
 * Collects the input of `planLease`, mostly from the caches. It reads from the API server if the bound instance looks wrong or the
 * lease looks idle, because either would end the lease.
 */

import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { connectTokenSecretName } from '../../api/v1alpha1/labels.ts'
import { CLUSTER_INSTANCES, CLUSTER_LEASES } from '../../api/v1alpha1/resources.ts'
import { canCopy } from '../../backends/backend.ts'
import { earliest } from '../../base/earliest.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { once } from '../../base/once.ts'
import { wantsProof } from '../../core/cleanup/eligibility.ts'
import type { Inspection } from '../../core/cleanup/inspection.ts'
import { leaseUidOf, takenBy } from '../../core/instance/holder.ts'
import { instanceCarries, isFree, isReservedFor } from '../../core/lease/candidates.ts'
import { collectDeadline, idleDeadline } from '../../core/lease/idle.ts'
import { isOver, isPending } from '../../core/lease/lease-state.ts'
import type { BoundInstance, LeaseObserved } from '../../core/lease/observed.ts'
import { isTokenOf } from '../../core/lease/token-secret.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { BY_LEASE, BY_POOL, type ControllerDeps } from '../deps.ts'
import { inspectMember } from '../instance/inspect-member.ts'
import { refillTemplate, withPin } from '../pool/stored-templates.ts'
import { type Binder, PENDING } from './binder.ts'
import type { Captures } from './diagnostics/captures.ts'

export async function observeLease(
  deps: ControllerDeps,
  { binder, captures }: { readonly binder: Binder; readonly captures?: Captures },
  cached: ClusterLease,
): Promise<LeaseObserved> {
  const { caches } = deps
  const lease = await rereadIfIdle(deps, cached)
  const bound = await boundOf(deps, lease)
  const inspection = wantsProof(lease) ? await inspectChosen(deps, lease, bound) : undefined
  // There is no `await` below this line, so all cache reads see the same state.
  const { namespace, name } = lease.metadata
  const { poolRef } = lease.spec
  const pool = caches.pools.get(namespace, poolRef)
  const token = caches.secrets.get(namespace, connectTokenSecretName(name))
  const queue = isPending(lease) ? binder.queueOf(lease) : undefined
  const instances = once(() => caches.instances.byIndex(BY_POOL, poolRef))
  const { refusal, policy, quota } = binder.policyOf(lease)
  return {
    lease,
    pool,
    get instances() {
      return instances()
    },
    get taken() {
      return new Set(caches.leases.byIndex(BY_POOL, poolRef).flatMap((other) => takenBy(other) ?? []))
    },
    pending: queue === undefined ? [] : caches.leases.byIndex(PENDING, poolRef),
    lastServed: binder.lastServed,
    isBinding: bound.state === 'found' && bound.instance.metadata.uid === binder.assumedFor(lease),
    bound,
    inspection,
    crdProblem: deps.crdGuard.problem(),
    probes: deps.probes,
    ...observeBackend(deps, lease, pool),
    source: lease.spec.from && caches.leases.get(namespace, lease.spec.from.name),
    connectTokenExists: token !== undefined && isTokenOf(token, lease),
    bindingId: deps.random.uuid(),
    queue,
    heardAt: deps.activity.heardAt(lease),
    diagnostics: captures?.seen(lease),
    refusal,
    policy,
    quota,
    team: binder.teams.standing(lease),
    places: binder.teams.of(lease),
  }
}

/**
 * Reads a lease from the API server if it looks idle, because another replica may have stored activity that the cache
 * does not show yet. The write that ends the lease uses the resourceVersion read here.
 */
async function rereadIfIdle(deps: ControllerDeps, lease: ClusterLease): Promise<ClusterLease> {
  const heard = { lease, heardAt: deps.activity.heardAt(lease) }
  const idleAt = earliest(idleDeadline(heard), collectDeadline(heard))
  if (isOver(lease) || idleAt === undefined || deps.clock.now() < idleAt) return lease
  try {
    const read = await getIfPresent(deps.client, CLUSTER_LEASES, refOf(lease))
    deps.activity.resumed()
    if (read?.metadata.uid !== lease.metadata.uid || read === undefined) return lease
    deps.caches.leases.record(read)
    return read
  } catch (error) {
    // If the API server is unreachable, no activity can be stored either, so this time must not count as idle.
    deps.activity.interrupted()
    throw error
  }
}

async function inspectChosen(
  deps: ControllerDeps,
  lease: ClusterLease,
  bound: BoundInstance,
): Promise<Inspection | undefined> {
  const { binding } = lease.status ?? {}
  if (binding === undefined || !isPending(lease) || bound.state !== 'found' || !isFree(bound.instance)) return undefined
  return await inspectMember(deps, bound.instance, binding)
}

async function boundOf(deps: ControllerDeps, lease: ClusterLease): Promise<BoundInstance> {
  const ref = lease.status?.binding?.instance
  if (ref === undefined) return await boundByName(deps, lease)
  const namespace = lease.metadata.namespace
  const known = deps.caches.instances.get(namespace, ref.name)
  if (known?.metadata.uid === ref.uid && (instanceCarries(lease, known) || isFree(known))) {
    return { state: 'found', instance: known }
  }
  if (deps.caches.instances.isGone(ref.uid)) return { state: 'absent' }
  const instance = await readInstance(deps, ref.name, namespace)
  return instance?.metadata.uid === ref.uid && instance !== undefined
    ? { state: 'found', instance }
    : { state: 'absent' }
}

/**
 * Finds the instance that refers to a lease whose status has no binding. Either the lease has lost its binding, or it
 * has only reserved the instance so far.
 */
async function boundByName(deps: ControllerDeps, lease: ClusterLease): Promise<BoundInstance> {
  const { metadata, status } = lease
  const naming = deps.caches.instances.byIndex(BY_LEASE, metadata.uid)
  const name = status?.clusterName || (naming.find((one) => isReservedFor(one, lease)) ?? naming[0])?.metadata.name
  if (name === undefined || !(isPending(lease) || status?.phase === 'Bound')) return { state: 'none' }
  const instance = await readInstance(deps, name, metadata.namespace)
  return instance !== undefined && leaseUidOf(instance) === metadata.uid
    ? { state: 'found', instance }
    : { state: 'absent' }
}

async function readInstance(
  { client, caches }: ControllerDeps,
  name: string,
  namespace: string | undefined,
): Promise<ClusterInstance | undefined> {
  const read = await getIfPresent(client, CLUSTER_INSTANCES, omitUndefined({ name, namespace }))
  if (read !== undefined) caches.instances.record(read)
  return read
}

function supportsVerifiedDestroy(deps: ControllerDeps, backend: ClusterInstanceBackend | undefined): boolean {
  if (backend === undefined) return false
  return deps.backends.get(backend.type)?.capabilities(backend).supportsVerifiedDestroy ?? false
}

type ClusterInstanceBackend = NonNullable<ClusterInstance['spec']['backend']>

function observeBackend(
  deps: ControllerDeps,
  lease: ClusterLease,
  pool: ClusterPool | undefined,
): Pick<LeaseObserved, 'servingBackend' | 'supportsVerifiedDestroy' | 'supportsFork'> {
  // Reading a stored template takes time, so it is done only for forks and VerifiedDestroy leases. No other lease depends on the backend.
  const isNeeded = pool !== undefined && (wantsProof(lease) || lease.spec.from !== undefined)
  const serving = isNeeded ? ((pool.status?.pause && refillTemplate(deps, pool)) ?? withPin(deps, pool).pool) : pool
  const backend = serving?.spec.backend
  return {
    servingBackend: backend,
    supportsVerifiedDestroy: supportsVerifiedDestroy(deps, backend),
    supportsFork: backend !== undefined && canCopy(deps.backends.get(backend.type), 'fork', backend),
  }
}
