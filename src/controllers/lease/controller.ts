/** The lease controller: its event sources and its reconcile function. */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { Finalizer } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { CLUSTER_LEASES } from '../../api/v1alpha1/resources.ts'
import { earliest } from '../../base/earliest.ts'
import { ownerOf } from '../../core/access/owner.ts'
import { isReservedFor } from '../../core/lease/candidates.ts'
import { isActive, isPending } from '../../core/lease/lease-state.ts'
import { planLease } from '../../core/lease/plan-lease.ts'
import type { Change } from '../../kube/cache/informer.ts'
import type { Controller, ReconcileResult } from '../../kube/controller/controller.ts'
import { createController } from '../../kube/controller/controller.ts'
import { objectKey } from '../../kube/object-key.ts'
import { BY_INSTANCE, type ControllerDeps } from '../deps.ts'
import { createNotePublisher, type NotePublisher } from '../note-publisher.ts'
import { Binder } from './binder.ts'
import { type Captures, createCaptures } from './diagnostics/captures.ts'
import { executeLease } from './execute.ts'
import { auditTransition } from './lease-audit.ts'
import { countUse, observeLeaseMetrics, observeOldestPending } from './lease-metrics.ts'
import { observeLease } from './observe.ts'
import { createQueueSources } from './queue-sources.ts'
import { createQueueStatusThrottle, type QueueStatusThrottle } from './queue-status-throttle.ts'

/**
 * The maximum number of passes in one reconcile. A lease is planned again at once after it has made progress or lost a
 * race with another writer.
 */
const MAX_PASSES = 20

interface LeaseParts {
  readonly deps: ControllerDeps
  readonly binder: Binder
  readonly captures: Captures
  readonly throttle: QueueStatusThrottle
  readonly notes: NotePublisher
  readonly overQuota: Set<string>
}

export function createLeaseController(deps: ControllerDeps): Controller {
  const parts: LeaseParts = {
    deps,
    binder: new Binder(deps),
    captures: createCaptures(deps),
    throttle: createQueueStatusThrottle(deps.clock),
    notes: createNotePublisher(deps.recorder, deps.log),
    overQuota: new Set(),
  }
  return createController(deps, {
    name: 'lease',
    subjects: deps.caches.leases,
    concurrency: 32,
    guard: (reconcile) => deps.crdGuard.monitor(reconcile),
    reconcile: (lease) => reconcile(parts, lease),
    forget: (key) => parts.notes.forget(key),
    sources(controller) {
      // The idle timers of all leases restart, because the API server may have been unreachable while there was no leader.
      deps.activity.interrupted()
      deps.activity.resumed()
      parts.binder.resumeTurns()
      return [...createQueueSources(deps, parts, controller), ...sources(parts, controller)]
    },
  })
}

async function reconcile(parts: LeaseParts, { metadata }: ClusterLease): Promise<ReconcileResult> {
  for (let count = 0; count < MAX_PASSES; count += 1) {
    const lease = parts.deps.caches.leases.get(metadata.namespace, metadata.name)
    const result = lease === undefined ? {} : await pass(parts, lease)
    if (result !== undefined) return result
  }
  // Other writers keep changing these objects first. A short delay lets them finish and lets the caches catch up.
  return { requeueAfterMs: 50 }
}

/** Observes, plans and executes once for a lease. Returns undefined if the lease must be planned again at once. */
async function pass(parts: LeaseParts, cached: ClusterLease): Promise<ReconcileResult | undefined> {
  const { deps, notes, throttle, overQuota } = parts
  const observed = await observeLease(deps, parts, cached)
  const { lease, quota } = observed
  const now = deps.clock.now()
  const plan = planLease(observed, now)
  if (quota !== undefined && quota.held >= quota.cap) overQuota.add(ownerOf(lease))
  // An idle timeout is reported only after it has been stored. When a suspended machine wakes up, a heartbeat can race
  // with that write and keep the lease alive.
  const isIdle = plan.notes.some(({ reason }) => reason === Reason.IdleTimeout || reason === Reason.ClientSilent)
  if (!isIdle) notes.publish(lease, plan.notes)
  const result = await executeLease({ ...parts, observed, now, lease }, plan)
  if (isIdle && result !== 'lost') notes.publish(lease, plan.notes)
  if (result === 'done')
    return { requeueAfterMs: earliest(plan.requeueAfterMs, throttle.holdMs(lease, plan.status) || undefined) }
  if (result !== 'gone') return undefined
  recordIfGone(deps, lease, plan)
  return {}
}

/** Removes a deleted lease from the cache. A lease that still has a finalizer stays there and is reconciled again. */
function recordIfGone(deps: ControllerDeps, lease: ClusterLease, plan: ReturnType<typeof planLease>): void {
  const removed = plan.actions.some(({ kind }) => kind === 'RemoveFinalizer') ? Finalizer.leaseCleanup : undefined
  if ((lease.metadata.finalizers ?? []).every((name) => name === removed)) deps.caches.leases.recordDeletion(lease)
}

function recordTransition(
  { caches, metrics, clock, log }: ControllerDeps,
  { type, object, old }: Change<ClusterLease>,
): void {
  if (old === undefined && isActive(object)) countUse(metrics, object, 0)
  const before = old ?? beforeMissedEnd(caches, object)
  if (before === undefined) return
  const after = type === 'DELETED' ? undefined : object
  observeLeaseMetrics(metrics, before, after, clock.now())
  auditTransition(log, before, after, clock.now())
}

/**
 * Returns a lease as it was before its end, if it has ended while no replica was the leader. A leader recycles the
 * member of an ended lease at once, so a member that is still leased shows that nobody has counted the end.
 */
function beforeMissedEnd({ instances }: ControllerDeps['caches'], lease: ClusterLease): ClusterLease | undefined {
  const { metadata, status } = lease
  if (status?.boundAt === undefined || status.phase === 'Bound' || isPending(lease)) return undefined
  const member = instances.get(metadata.namespace, status.clusterName ?? '')
  return member && isReservedFor(member, lease) ? { ...lease, status: { ...status, phase: 'Bound' } } : undefined
}

/**
 * Subscribes to the changes that reconcile a lease: its instance, its token Secret and the end of a diagnostics
 * capture. Also records the metrics and audit lines of lease transitions.
 */
function sources({ deps, captures, throttle }: LeaseParts, controller: Controller): (() => void)[] {
  const { caches } = deps
  return [
    deps.metrics.onScrape(() => observeOldestPending(deps)),
    captures.onDone((key) => controller.enqueue(key)),
    // Transitions are taken from the cache, because the HTTP API and kubectl also end leases.
    caches.leases.on((change) => {
      if (change.type === 'DELETED') for (const part of [captures, throttle]) part.forget(change.object.metadata.uid)
      recordTransition(deps, change)
    }),
    caches.instances.on(({ object: { metadata, status } }) => {
      for (const lease of caches.leases.byIndex(BY_INSTANCE, metadata.name)) controller.enqueue(objectKey(lease))
      // A lease refers to its member only after it has reserved that member, so a Pending lease is found through the
      // instance's `leaseRef`.
      const reserving = status?.leaseRef && caches.leases.get(metadata.namespace, status.leaseRef.name)
      if (reserving && isPending(reserving)) controller.enqueue(objectKey(reserving))
    }),
    caches.secrets.on(({ type, object: { metadata } }) => {
      const owner = metadata.ownerReferences?.find(({ kind }) => kind === CLUSTER_LEASES.kind)
      const lease = owner && caches.leases.get(metadata.namespace, owner.name)
      // The creation of a token needs a reconcile only if its lease has ended meanwhile.
      if (lease && !(type === 'ADDED' && isActive(lease))) controller.enqueue(objectKey(lease))
    }),
  ]
}
