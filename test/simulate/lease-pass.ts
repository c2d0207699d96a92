/** Simulates one reconcile of the lease controller, on the store of the simulated world. */

import type { ClusterLease, LeaseStatus } from '../../src/api/v1alpha1/cluster-lease.ts'
import { Finalizer } from '../../src/api/v1alpha1/labels.ts'
import { assertNever } from '../../src/base/assert-never.ts'
import { ownerOf } from '../../src/core/access/owner.ts'
import { takenBy } from '../../src/core/instance/holder.ts'
import { leasedStatus } from '../../src/core/instance/instance-status.ts'
import type { LeaseAction } from '../../src/core/lease/action.ts'
import { instanceCarries, isFree, isReservedFor } from '../../src/core/lease/candidates.ts'
import { isPending } from '../../src/core/lease/lease-state.ts'
import { leaseStatusChanged } from '../../src/core/lease/lease-status.ts'
import type { BoundInstance } from '../../src/core/lease/observed.ts'
import { planLease } from '../../src/core/lease/plan-lease.ts'
import type { Plan } from '../../src/core/plan.ts'
import { cached, type World } from './world.ts'

/** Returns when to reconcile again. */
export function leasePass(world: World, name: string): number | undefined {
  const { pools, instances, leases } = cached(world)
  const lease = leases.get(name)
  if (lease === undefined) return undefined
  const plan = planLease(
    {
      lease,
      pool: pools.get(lease.spec.poolRef),
      pending: [...leases.values()].filter((other) => (other.status?.phase ?? 'Pending') === 'Pending'),
      instances: [...instances.values()],
      bound: boundOf(world, lease),
      taken: new Set([...leases.values()].flatMap((other) => takenBy(other) ?? [])),
      probes: world.probes,
      lastServed: world.lastServed,
      supportsVerifiedDestroy: false,
      connectTokenExists: world.tokens.has(name),
      diagnostics: { state: 'stored', complete: true },
      bindingId: `binding-${world.serial()}`,
    },
    world.now,
  )
  world.notes.push(...plan.notes)
  for (const action of plan.actions) if (!execute(world, lease, action)) return world.now
  if (!writeStatus(world, lease, plan)) return world.now
  return plan.requeueAfterMs === undefined ? undefined : world.now + plan.requeueAfterMs
}

/** Returns false if another writer won the race. */
function writeStatus(world: World, lease: ClusterLease, { actions, status }: Plan<LeaseAction, LeaseStatus>): boolean {
  if (!leaseStatusChanged(lease, status)) return true
  const { name = '', uid = '' } = lease.metadata
  // This reconcile's own intent or finalizer write changed the version. Any other change came from another writer.
  const wrote = actions.some(({ kind }) => kind === 'RecordIntent' || kind === 'AddFinalizer')
  const { resourceVersion = '' } = (wrote ? world.leases.get(name) : lease)?.metadata ?? {}
  const written = world.leases.update(name, { uid, resourceVersion }, (current) => ({ ...current, status }))
  const bound = status.phase === 'Bound' && lease.status?.phase !== 'Bound'
  if (written && bound) world.lastServed.set(ownerOf(lease), world.now)
  return written
}

function boundOf(world: World, lease: ClusterLease): BoundInstance {
  const { status } = lease
  if (status?.binding === undefined) {
    const instance = [...cached(world).instances.values()].find((one) => isReservedFor(one, lease))
    return instance === undefined || !isPending(lease) ? { state: 'none' } : { state: 'found', instance }
  }
  const seen = cached(world).instances.get(status.binding.instance.name)
  if (seen?.metadata.uid === status.binding.instance.uid && (instanceCarries(lease, seen) || isFree(seen))) {
    return { state: 'found', instance: seen }
  }
  const instance = world.instances.get(status.binding.instance.name)
  if (instance?.metadata.uid !== status.binding.instance.uid) return { state: 'absent' }
  return { state: 'found', instance }
}

/** Returns false if another writer won the race. */
function execute(world: World, lease: ClusterLease, action: LeaseAction): boolean {
  world.acts += 1
  const { name = '', uid = '', resourceVersion = '' } = lease.metadata
  switch (action.kind) {
    case 'AddFinalizer':
      return setFinalizers(world, lease, [Finalizer.leaseCleanup])
    case 'RemoveFinalizer':
      return withoutToken(world, name, setFinalizers(world, lease, []))
    case 'ProbeCandidate':
      world.probes.set(action.uid, { ...world.clusters.probe(action.uid, world.now), at: world.now })
      return true
    case 'RecordIntent':
      return world.leases.update(name, { uid, resourceVersion }, (current) => ({
        ...current,
        status: { ...current.status, binding: action.binding } as NonNullable<ClusterLease['status']>,
      }))
    case 'ReserveInstance':
      return world.instances.update(action.name, action, (instance) => ({
        ...instance,
        status: leasedStatus(instance, action.binding, world.now),
      }))
    // The simulated observation already reports the diagnostics as stored.
    case 'CaptureDiagnostics':
      return true
    case 'CreateConnectToken':
      world.tokens.add(name)
      return true
    case 'DeleteConnectToken':
      world.tokens.delete(name)
      return true
    case 'DeleteLease':
      return withoutToken(world, name, world.leases.remove(name, action))
    default:
      return assertNever(action)
  }
}

/** The lease owns the Secret with the token, so the Secret is deleted once the lease is gone. */
function withoutToken(world: World, name: string, landed: boolean): boolean {
  if (world.leases.get(name) === undefined) world.tokens.delete(name)
  return landed
}

function setFinalizers(world: World, { metadata }: ClusterLease, finalizers: string[]): boolean {
  return world.leases.update(metadata.name ?? '', { uid: metadata.uid ?? '' }, (current) => ({
    ...current,
    metadata: { ...current.metadata, finalizers },
  }))
}
