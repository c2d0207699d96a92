/**
 * Everything `planLease` may know. A bound instance that does not look as it should is read from the API, and so is a lease that
 * looks idle.
 */

import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { connectTokenSecretName } from '../../api/v1alpha1/labels.ts'
import { CLUSTER_INSTANCES, CLUSTER_LEASES } from '../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { wantsProof } from '../../core/cleanup/eligibility.ts'
import type { Inspection } from '../../core/cleanup/inspection.ts'
import { leaseUidOf, takenBy } from '../../core/instance/holder.ts'
import { instanceCarries, isFree } from '../../core/lease/candidates.ts'
import { idleDeadline } from '../../core/lease/idle.ts'
import type { BoundInstance, LeaseObserved } from '../../core/lease/observed.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { BY_LEASE, BY_POOL, type ControllerDeps } from '../deps.ts'
import { inspectMember } from '../instance/inspect-member.ts'
import { isPending } from './changes.ts'
import type { Captures } from './diagnostics/captures.ts'
import type { Holders } from './holders.ts'
import { policyOf } from './policy.ts'
import type { PoolQueues } from './pool-queues.ts'

interface LeaseControllerState {
  /** Absent when diagnostics are disabled. */
  readonly captures?: Captures
  readonly lastServed: ReadonlyMap<string, number>
  readonly holders: Holders
  readonly queues: PoolQueues
}

/** Undefined: the lease is gone. */
export async function observeLease(
  deps: ControllerDeps,
  { lastServed, holders, queues, captures }: LeaseControllerState,
  ref: { namespace: string; name: string },
): Promise<LeaseObserved | undefined> {
  const cached = deps.caches.leases.get(ref.namespace, ref.name)
  if (cached === undefined) return undefined
  const lease = await unlessIdle(deps, deps.own.leases.latest(cached))
  const bound = await boundOf(deps, lease)
  const inspection = wantsProof(lease) ? await inspectChosen(deps, lease, bound) : undefined
  // No awaits below, so that the observation is consistent.
  const cachedPool = deps.caches.pools.get(ref.namespace, lease.spec.poolRef)
  const pool = cachedPool === undefined ? undefined : deps.own.pools.latest(cachedPool)
  const queue = isPending(lease) ? queues.of(ref.namespace, lease.spec.poolRef) : undefined
  return {
    lease,
    pool,
    get instances() {
      return queue?.instances ?? []
    },
    get taken() {
      return takenIn(deps, lease.spec.poolRef)
    },
    lastServed,
    pending: queue?.pending ?? [],
    ...omitUndefined<Pick<LeaseObserved, 'queue' | 'heardAt' | 'diagnostics'>>({
      queue: queue?.view,
      heardAt: deps.signs.heardAt(lease),
      diagnostics: captures?.seen(lease),
    }),
    bound,
    inspection,
    crdProblem: deps.crdGuard.problem(),
    probes: deps.probes,
    supportsVerifiedDestroy: supportsVerifiedDestroy(deps, pool?.spec.backend),
    connectTokenExists: tokenExists(deps, lease),
    bindingId: deps.random.uuid(),
    ...policyOf(deps, holders, lease),
  }
}

/** A replica may have stored a use that the cache does not show yet. The release is fenced with what is read here. */
async function unlessIdle(deps: ControllerDeps, lease: ClusterLease): Promise<ClusterLease> {
  const idleAt = idleDeadline(omitUndefined({ lease, heardAt: deps.signs.heardAt(lease) }))
  if (lease.status?.phase !== 'Bound' || idleAt === undefined || deps.clock.now() < idleAt) return lease
  try {
    const read = await getIfPresent(deps.client, CLUSTER_LEASES, refOf(lease))
    deps.signs.resumed()
    if (read?.metadata.uid !== lease.metadata.uid || read === undefined) return lease
    deps.own.leases.record(read)
    return read
  } catch (error) {
    // The API server is unreachable, so no use could be recorded either.
    deps.signs.interrupted()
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

const takenIn = ({ caches }: ControllerDeps, pool: string): ReadonlySet<string> =>
  new Set(caches.leases.byIndex(BY_POOL, pool).flatMap((lease) => takenBy(lease) ?? []))

async function boundOf(deps: ControllerDeps, lease: ClusterLease): Promise<BoundInstance> {
  const ref = lease.status?.binding?.instance
  if (ref === undefined) return await boundByName(deps, lease)
  const namespace = lease.metadata.namespace
  const cached = deps.caches.instances.get(namespace, ref.name)
  const known = cached === undefined ? undefined : deps.own.instances.latest(cached)
  if (known?.metadata.uid === ref.uid && (instanceCarries(lease, known) || isFree(known))) {
    return { state: 'found', instance: known }
  }
  if (deps.own.instances.isGone(ref.uid)) return { state: 'absent' }
  const instance = await readInstance(deps, ref.name, namespace)
  return instance?.metadata.uid === ref.uid && instance !== undefined
    ? { state: 'found', instance }
    : { state: 'absent' }
}

/** For a lease that has lost its binding: the instance that names it. */
async function boundByName(deps: ControllerDeps, lease: ClusterLease): Promise<BoundInstance> {
  const { metadata, status } = lease
  const name = status?.clusterName || deps.caches.instances.byIndex(BY_LEASE, metadata.uid)[0]?.metadata.name
  if (name === undefined || !(isPending(lease) || status?.phase === 'Bound')) return { state: 'none' }
  const instance = await readInstance(deps, name, metadata.namespace)
  return instance !== undefined && leaseUidOf(instance) === metadata.uid
    ? { state: 'found', instance }
    : { state: 'absent' }
}

async function readInstance(
  { client, own }: ControllerDeps,
  name: string,
  namespace: string | undefined,
): Promise<ClusterInstance | undefined> {
  const read = await getIfPresent(client, CLUSTER_INSTANCES, omitUndefined({ name, namespace }))
  if (read !== undefined) own.instances.record(read)
  return read
}

function supportsVerifiedDestroy(deps: ControllerDeps, backend: ClusterInstanceBackend | undefined): boolean {
  if (backend === undefined) return false
  return deps.backends.get(backend.type)?.capabilities(backend).supportsVerifiedDestroy ?? false
}

type ClusterInstanceBackend = NonNullable<ClusterInstance['spec']['backend']>

function tokenExists(deps: ControllerDeps, { metadata }: ClusterLease): boolean {
  const own = deps.own.tokens.exists(metadata.uid)
  if (own !== undefined) return own
  const secret = deps.caches.secrets.get(metadata.namespace, connectTokenSecretName(metadata.name))
  return secret?.metadata.ownerReferences?.some(({ uid }) => uid === metadata.uid) ?? false
}
