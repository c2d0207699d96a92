/** Simulates one reconcile of the instance controller, on the store of the simulated world. */

import type { ClusterInstance } from '../../src/api/v1alpha1/cluster-instance.ts'
import { Finalizer } from '../../src/api/v1alpha1/labels.ts'
import { assertNever } from '../../src/base/assert-never.ts'
import type { InstanceAction } from '../../src/core/instance/action.ts'
import { holderOf } from '../../src/core/instance/holder.ts'
import { instanceStatusChanged } from '../../src/core/instance/instance-status.ts'
import { leaseHolds } from '../../src/core/instance/lease-holds.ts'
import type { Evidence, LeaseOfInstance, PoolOfInstance } from '../../src/core/instance/observed.ts'
import { planInstance } from '../../src/core/instance/plan-instance.ts'
import { foldProbe } from '../../src/core/instance/probe-schedule.ts'
import { cached, type World } from './world.ts'

/** Returns when to reconcile again. */
export function instancePass(world: World, name: string): number | undefined {
  const instance = cached(world).instances.get(name)
  if (instance === undefined) return undefined
  const uid = instance.metadata.uid ?? ''
  const plan = planInstance(
    {
      instance,
      pool: poolOf(world, instance),
      lease: leaseOf(world, instance),
      evidence: world.evidence.get(uid) ?? {},
      watchingSince: world.options.start,
    },
    world.now,
  )
  world.notes.push(...plan.notes)
  for (const action of plan.actions) execute(world, instance, action)
  if (instanceStatusChanged(instance, plan.status)) {
    const fence = { uid, resourceVersion: instance.metadata.resourceVersion ?? '' }
    world.instances.update(name, fence, (current) => ({ ...current, status: plan.status }))
  }
  return plan.requeueAfterMs === undefined ? undefined : world.now + plan.requeueAfterMs
}

function leaseOf(world: World, instance: ClusterInstance): LeaseOfInstance {
  const { status } = instance
  const holder = holderOf(instance, [...cached(world).leases.values()])
  if (holder !== undefined) return { state: 'found', lease: holder }
  if (!status?.leaseRef) return { state: 'none' }
  const seen = cached(world).leases.get(status.leaseRef.name)
  if (seen !== undefined && leaseHolds(instance, seen)) return { state: 'found', lease: seen }
  // Before the member is taken out of use, read the lease from the store instead of trusting the cache.
  const lease = world.leases.get(status.leaseRef.name)
  return lease === undefined ? { state: 'absent' } : { state: 'found', lease }
}

function poolOf(world: World, { spec }: ClusterInstance): PoolOfInstance {
  if (spec.poolRef === undefined) return { state: 'none' }
  const pool = world.pools.get(spec.poolRef.name)
  return pool === undefined ? { state: 'absent' } : { state: 'found', pool }
}

function execute(world: World, instance: ClusterInstance, action: InstanceAction): void {
  world.acts += 1
  const { name = '', uid = '' } = instance.metadata
  const { clusters, now } = world
  switch (action.kind) {
    case 'AddFinalizer':
      setFinalizers(world, instance, [Finalizer.instanceCleanup])
      return
    case 'RemoveFinalizer':
      setFinalizers(world, instance, [])
      return
    case 'DeleteInstance':
      world.instances.remove(name, action)
      return
    case 'EnsureMember':
      world.invariants.ensured(world, instance)
      remember(world, uid, { member: clusters.ensure(uid, instance.status?.createdWith?.cluster?.version ?? '', now) })
      return
    case 'PublishKubeconfig':
      remember(world, uid, { kubeconfigPublished: true })
      return
    case 'CheckGates':
      remember(world, uid, { gates: { passed: true, at: now } })
      return
    case 'CheckWorkloads':
      throw new Error('no simulated pool has addons')
    case 'ProbeMember': {
      const before = world.evidence.get(uid)?.probe?.failuresInARow ?? instance.status?.healthFailures ?? 0
      remember(world, uid, { probe: foldProbe(before, clusters.probe(uid, now), now) })
      return
    }
    case 'DestroyMember':
      world.invariants.destroyed(world, instance)
      remember(world, uid, { destroy: clusters.destroy(uid, now) })
      return
    case 'DeleteOperatorObjects':
    case 'InspectMember':
    case 'IssueReceipt':
      throw new Error('no simulated lease asks for a verified cleanup')
    case 'SaveSnapshot':
    case 'RestoreSnapshot':
    case 'ShutDownGolden':
    case 'ForkMember':
      throw new Error('the simulated backend copies no cluster')
    default:
      assertNever(action)
  }
}

function remember(world: World, uid: string, evidence: Evidence): void {
  world.evidence.set(uid, { ...world.evidence.get(uid), ...evidence })
}

function setFinalizers(world: World, { metadata }: ClusterInstance, finalizers: string[]): void {
  world.instances.update(metadata.name ?? '', { uid: metadata.uid ?? '' }, (current) => ({
    ...current,
    metadata: { ...current.metadata, finalizers },
  }))
}
