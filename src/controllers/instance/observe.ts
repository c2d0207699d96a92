/**
 * Collects the input of `planInstance`, mostly from the caches. A lease or pool that is merely missing from its cache
 * is read from the API server. The cache may lag behind, and a wrong `absent` would get the member recycled.
 */

import type { KubeObject } from '../../api/resource.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { kubeconfigSecretName } from '../../api/v1alpha1/labels.ts'
import { InstancePhase, LeasePhase } from '../../api/v1alpha1/phases.ts'
import type { ReadinessGate } from '../../api/v1alpha1/pool-policy.ts'
import { CLUSTER_LEASES, CLUSTER_POOLS } from '../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { holderOf } from '../../core/instance/holder.ts'
import { leaseHolds } from '../../core/instance/lease-holds.ts'
import type { ForkSource, InstanceObserved, LeaseOfInstance, PoolOfInstance } from '../../core/instance/observed.ts'
import { isRefill, refillRevisionOf } from '../../core/pool/fallback.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { BY_INSTANCE, type ControllerDeps } from '../deps.ts'
import { digestOfGates } from '../pool/spec-inputs.ts'
import { refillTemplate, withPin } from '../pool/stored-templates.ts'
import type { InstanceMemory } from './instance-memory.ts'
import { madeWith } from './member-target.ts'
import type { MemberSetup } from './setup/member-setup.ts'
import type { SetupWarnings } from './setup-warnings.ts'

/** The context shared by all steps of one instance reconcile. */
export interface InstancePass {
  readonly deps: ControllerDeps
  readonly setup: MemberSetup
  readonly warnings: SetupWarnings
  readonly memory: InstanceMemory
  readonly observed: InstanceObserved
}

export async function observeInstance(
  deps: ControllerDeps,
  instance: ClusterInstance,
  memory: InstanceMemory,
): Promise<InstanceObserved> {
  const holder = holderOf(instance, deps.caches.leases.byIndex(BY_INSTANCE, instance.metadata.name))
  const [lease, pool] = await Promise.all([
    holder === undefined ? namedLease(deps, instance, memory) : { state: 'found' as const, lease: holder },
    poolOf(deps, instance),
  ])
  const kubeconfigPublished = memory.evidence.kubeconfigPublished ?? isPublished(deps, instance)
  return {
    instance,
    lease,
    ...withStoredTemplate(deps, instance, pool),
    source: sourceOf(deps, lease),
    defaultGates: defaultGatesOf(deps, instance),
    crdProblem: deps.crdGuard.problem(),
    backends: deps.backends,
    watchingSince: memory.watchingSince,
    evidence: { ...memory.evidence, kubeconfigPublished },
  }
}

function withStoredTemplate(
  deps: ControllerDeps,
  instance: ClusterInstance,
  found: PoolOfInstance,
): Pick<InstanceObserved, 'pool' | 'template' | 'gates'> {
  if (found.state !== 'found') return { pool: found }
  const { status } = instance
  const { pool, pinned } = withPin(deps, found.pool)
  if (status?.phase !== InstancePhase.Creating) return { pool: { state: 'found', pool } }
  const refill = refillTemplate(deps, pool, refillRevisionOf(pool, instance))
  const ofPin = pinned?.state === 'usable' && pinned.hash === status.specHash ? pinned : undefined
  const template = refill && isRefill(status, refill, pool.status?.currentSpecHash) ? refill : ofPin
  return { pool: { state: 'found', pool }, template, gates: digestOfGates(template?.spec ?? pool.spec) }
}

function sourceOf({ caches }: ControllerDeps, held: LeaseOfInstance): ForkSource | undefined {
  if (held.state !== 'found' || held.lease.spec.from === undefined) return undefined
  const { namespace } = held.lease.metadata
  const lease = caches.leases.get(namespace, held.lease.spec.from.name)
  const member = lease?.status?.binding?.instance
  const instance = member && caches.instances.get(namespace, member.name)
  return { lease, instance: instance?.metadata.uid === member?.uid ? instance : undefined }
}

function defaultGatesOf(deps: ControllerDeps, instance: ClusterInstance): readonly ReadinessGate[] {
  const made = madeWith(instance)
  return made === undefined
    ? []
    : (deps.backends.get(made.backend.type)?.defaultGates(made.cluster, made.backend) ?? [])
}

async function namedLease(
  deps: ControllerDeps,
  instance: ClusterInstance,
  memory: InstanceMemory,
): Promise<LeaseOfInstance> {
  const ref = instance.status?.leaseRef ?? instance.status?.binding?.lease
  if (ref === undefined) return { state: 'none' }
  if (memory.goneLease === ref.uid || deps.caches.leases.isGone(ref.uid)) return { state: 'absent' }
  const namespace = instance.metadata.namespace
  const known = deps.caches.leases.get(namespace, ref.name)
  if (known !== undefined && (leaseHolds(instance, known) || isOver(known, ref.uid)))
    return { state: 'found', lease: known }
  const lease = await getIfPresent(deps.client, CLUSTER_LEASES, omitUndefined({ name: ref.name, namespace }))
  if (lease?.metadata.uid === ref.uid && lease !== undefined) return { state: 'found', lease }
  memory.goneLease = ref.uid
  return { state: 'absent' }
}

/** Reports whether the lease with this UID has ended. A cached answer can be trusted, because an ended lease never becomes active again. */
const isOver = ({ metadata, status }: ClusterLease, uid: string | undefined): boolean =>
  metadata.uid === uid && (status?.phase === LeasePhase.Released || status?.phase === LeasePhase.Expired)

async function poolOf(deps: ControllerDeps, instance: ClusterInstance): Promise<PoolOfInstance> {
  const ref = instance.spec.poolRef
  if (ref === undefined) return { state: 'none' }
  const namespace = instance.metadata.namespace
  const isIt = (pool: KubeObject | undefined) =>
    pool !== undefined && (ref.uid === undefined || pool.metadata.uid === ref.uid)
  const cached = deps.caches.pools.get(namespace, ref.name)
  if (cached !== undefined && isIt(cached)) return { state: 'found', pool: cached }
  const pool = await getIfPresent(deps.client, CLUSTER_POOLS, omitUndefined({ name: ref.name, namespace }))
  return pool !== undefined && isIt(pool) ? { state: 'found', pool } : { state: 'absent' }
}

function isPublished(deps: ControllerDeps, instance: ClusterInstance): boolean {
  const { namespace, name, uid } = instance.metadata
  const secret = deps.caches.secrets.get(namespace, kubeconfigSecretName(name))
  return secret?.metadata.ownerReferences?.some((owner) => owner.uid === uid) ?? false
}
