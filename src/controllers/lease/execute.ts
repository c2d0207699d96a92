/**
 * Executes a lease plan: the actions in order, then the status. If another writer was faster, the pass ends without writing the
 * status, and the next pass finishes or abandons the work.
 */

import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease, LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import { Finalizer } from '../../api/v1alpha1/labels.ts'
import { CLUSTER_INSTANCES, CLUSTER_LEASES } from '../../api/v1alpha1/resources.ts'
import { assertNever } from '../../base/assert-never.ts'
import { leasedStatus } from '../../core/instance/instance-status.ts'
import type { LeaseAction } from '../../core/lease/action.ts'
import { isFree, isReservedFor } from '../../core/lease/candidates.ts'
import { isPending } from '../../core/lease/lease-state.ts'
import { leaseStatusChanged, leaseStatusOf } from '../../core/lease/lease-status.ts'
import type { LeaseObserved } from '../../core/lease/observed.ts'
import { bindLostNote } from '../../core/lease/pending.ts'
import { isQueued } from '../../core/lease/queue.ts'
import { retainedUntil } from '../../core/lease/terminal.ts'
import type { Plan } from '../../core/plan.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { ignoreLostRace, isKubeError } from '../../kube/errors.ts'
import { addFinalizer, removeFinalizer } from '../../kube/finalizers.ts'
import { patchStatus, writeStatus } from '../../kube/write-status.ts'
import type { ControllerDeps } from '../deps.ts'
import type { NotePublisher } from '../note-publisher.ts'
import type { Binder } from './binder.ts'
import { createConnectToken, deleteConnectToken, keepTokenDigest } from './connect-token.ts'
import type { Captures } from './diagnostics/captures.ts'
import { auditReceipt, countReceipt } from './lease-audit.ts'
import { probeCandidates } from './probe-candidates.ts'
import type { QueueStatusThrottle } from './queue-status-throttle.ts'
import { createPlace, deletePlace } from './team-places.ts'

interface LeasePass {
  readonly deps: ControllerDeps
  readonly binder: Binder
  readonly captures?: Captures
  readonly throttle?: QueueStatusThrottle
  readonly notes?: NotePublisher
  readonly observed: LeaseObserved
  readonly now: number
  /**
   * The newest known version of the lease, whose resourceVersion is the precondition of the next write. It starts as
   * the observed version.
   */
  lease: ClusterLease
}

/**
 * The result of one pass. `gone`: the lease was deleted. `lost`: another writer was faster. `again`: there is new state
 * to plan from. `done`: wait for an event or the requeue.
 */
type LeasePassResult = 'gone' | 'lost' | 'again' | 'done'

export async function executeLease(pass: LeasePass, plan: Plan<LeaseAction, LeaseStatus>): Promise<LeasePassResult> {
  for (const action of plan.actions) {
    if (!(await act(pass, action))) return 'lost'
  }
  if (plan.actions.some(({ kind }) => kind === 'DeleteLease' || kind === 'RemoveFinalizer')) return 'gone'
  const planned = pass.lease
  const written = await writeLeaseStatus(pass, plan.status)
  if (written === undefined) return 'gone'
  // A newly bound lease is not planned again here. The watch event of this write triggers the next reconcile, and
  // nothing is due before that.
  if (isPending(planned) && written.status?.phase === 'Bound') return 'done'
  return written === planned && plan.actions.length === 0 ? 'done' : 'again'
}

/** Returns the stored lease, which is the same object if nothing was written, or undefined if the lease is gone. */
async function writeLeaseStatus(
  { deps, lease, throttle }: LeasePass,
  status: LeaseStatus,
): Promise<ClusterLease | undefined> {
  if (!leaseStatusChanged(lease, status) || throttle?.holdMs(lease, status)) return lease
  const written = await writeStatus(deps.client, deps.caches.leases, lease, status)
  if (written === undefined) return undefined
  if (isQueued(lease) && isQueued(written)) throttle?.recordWrite(written)
  const receipt = status.teardownReceipt
  if (receipt?.abandoned && !lease.status?.teardownReceipt?.abandoned) {
    auditReceipt(deps.log, receipt, lease)
    countReceipt(deps, receipt, lease)
  }
  return written
}

function wrote(pass: LeasePass, lease: ClusterLease): void {
  pass.lease = lease
  pass.deps.caches.leases.record(lease)
}

/** Executes one action. Returns false if it lost a race with another writer. */
async function act(pass: LeasePass, action: LeaseAction): Promise<boolean> {
  const { deps, observed } = pass
  switch (action.kind) {
    case 'AddFinalizer':
      wrote(pass, await addFinalizer(deps.client, CLUSTER_LEASES, pass.lease, Finalizer.leaseCleanup))
      return true
    case 'RemoveFinalizer':
      await removeFinalizer(deps.client, CLUSTER_LEASES, observed.lease, Finalizer.leaseCleanup)
      return true
    case 'ProbeCandidate':
      await probeCandidates(pass, chosenMember(observed, action))
      return true
    case 'TakePlace':
      return await createPlace(deps, action.place)
    case 'LeavePlace':
      await deletePlace(deps, action.place)
      return true
    case 'RecordIntent':
      return ignoreLostRace(() => recordIntent(pass, action))
    case 'ReserveInstance':
      return ignoreLostRace(() => reserveInstance(pass, action))
    case 'CreateConnectToken':
      await createConnectToken(deps, observed.lease)
      return true
    case 'CaptureDiagnostics':
      if (observed.bound.state === 'found') pass.captures?.start(observed.lease, observed.bound.instance)
      return true
    case 'DeleteConnectToken':
      return ignoreLostRace(() => revokeToken(pass))
    case 'DeleteLease':
      return deleteLease(pass, action)
    default:
      return assertNever(action)
  }
}

async function revokeToken(pass: LeasePass): Promise<void> {
  const { deps, observed, now } = pass
  const written = now < retainedUntil(observed) ? await keepTokenDigest(deps, pass.lease) : undefined
  if (written !== undefined) wrote(pass, written)
  await deleteConnectToken(deps, observed.lease)
}

type Action<K extends LeaseAction['kind']> = Extract<LeaseAction, { kind: K }>

async function recordIntent(pass: LeasePass, { binding }: Action<'RecordIntent'>): Promise<void> {
  const { deps, binder, observed, lease } = pass
  pass.lease = await binder.whileWriting(lease, chosenMember(observed, binding.instance), () =>
    patchStatus<LeaseStatus, ClusterLease>(deps.client, deps.caches.leases, lease, {
      ...leaseStatusOf(lease),
      binding,
    }),
  )
}

async function reserveInstance(pass: LeasePass, action: Action<'ReserveInstance'>): Promise<void> {
  const { deps, binder, observed, lease, now } = pass
  const { client, caches } = deps
  const instance = chosenMember(observed, action)
  const status = leasedStatus(instance, action.binding, now)
  if (action.creationManifest !== undefined) status.creationManifest = action.creationManifest
  try {
    await binder.whileWriting(lease, instance, () =>
      deps.departures.reserve(instance, () => patchStatus(client, caches.instances, instance, status)),
    )
  } catch (error) {
    if (!isKubeError(error, 'Conflict')) throw error
    // The member is read again, because the cache may still show it as free and the next pass would then choose it again.
    const current = await client.get(CLUSTER_INSTANCES, refOf(instance))
    caches.instances.record(current)
    if (!isFree(current) && !isReservedFor(current, lease)) pass.notes?.publish(lease, [bindLostNote(action.name)])
    throw error
  }
}

/**
 * Returns the version of the member that the plan was made from. It tries the assigned and the bound member first, to
 * avoid scanning the pool.
 */
function chosenMember(
  observed: LeaseObserved,
  { uid, resourceVersion }: { readonly uid: string; readonly resourceVersion?: string },
): ClusterInstance {
  const { lease, queue, bound } = observed
  const isIt = (one: ClusterInstance | undefined): boolean =>
    one?.metadata.uid === uid && (resourceVersion === undefined || one.metadata.resourceVersion === resourceVersion)
  const expected = [queue?.memberFor(lease.metadata.uid), bound.state === 'found' ? bound.instance : undefined]
  const member = expected.find(isIt) ?? observed.instances.find(isIt)
  if (member === undefined) throw new TypeError(`the plan names instance ${uid}, which was not observed`)
  return member
}

async function deleteLease(
  { deps, lease }: LeasePass,
  { uid, resourceVersion }: Action<'DeleteLease'>,
): Promise<boolean> {
  try {
    await deps.client.delete(CLUSTER_LEASES, refOf(lease), { uid, resourceVersion })
    return true
  } catch (error) {
    if (isKubeError(error, 'Conflict', 'NotFound')) return error.code === 'NotFound'
    throw error
  }
}
