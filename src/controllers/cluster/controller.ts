/**
 * The ManagedCluster controller updates the node counts in the status, and also the cluster's state while no
 * NodeOperation is running. It writes to Nodes only to clean up: it removes Kobe's cordons and annotations before the
 * ManagedCluster is deleted, returns nodes to the load balancers after an operation, and stops treating a node as
 * broken once somebody has uncordoned it.
 */

import { isDeleting } from '../../api/resource.ts'
import type { HealthCheckStatus } from '../../api/v1alpha1/health-check.ts'
import type { ManagedCluster, ManagedClusterStatus } from '../../api/v1alpha1/managed-cluster.ts'
import { earliest } from '../../base/earliest.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { type ManagedClusterPlan, planManagedCluster } from '../../core/nodes/cluster/plan-managed-cluster.ts'
import { outagePollMs } from '../../core/nodes/gaps/lasting-gaps.ts'
import type { ManagedClusterObserved } from '../../core/nodes/model.ts'
import { hasAftermath, planAftermath, planGapRecords } from '../../core/nodes/rotation/aftermath.ts'
import { stateOf } from '../../core/nodes/state/held-cluster.ts'
import { type Controller, createController, type ReconcileResult } from '../../kube/controller/controller.ts'
import { enqueueOnChange } from '../../kube/controller/sources.ts'
import { objectKey, splitKey } from '../../kube/object-key.ts'
import { prunedFields, StatusPrunedError } from '../../kube/pruned-status.ts'
import { writeStatus } from '../../kube/write-status.ts'
import type { ControllerDeps } from '../deps.ts'
import { createNotePublisher } from '../note-publisher.ts'
import { reconcileFinalizer } from './finalizer.ts'
import { forgetOrphans, trimHistory } from './history.ts'
import { keepHooks } from './hooks.ts'
import { marksOf } from './node-mark.ts'
import { capabilitiesOf, observeCluster } from './observe-cluster.ts'
import { clusterKeys, operationsOf } from './operations-of.ts'
import { createStatusThrottle } from './status-throttle.ts'
import { changeOf, patchNode } from './write-node.ts'

/** Longest time between two reconciles of an idle cluster. */
const SCAN_MS = 30_000
/** The delay between a node or pod event and the reconcile, so that a burst of events causes only one. */
const DEBOUNCE_MS = 500
/** The polling interval while a ManagedCluster is being deleted. Its cleanup waits for things that cause no watch event. */
const DELETION_MS = 1_000
/** Minimum interval between status writes that change only counts. */
const STATUS_INTERVAL_MS = 10_000
/**
 * The delay before a health check that has just begun to fail runs again. Right after the operator starts, a check may
 * fail only because the caches are still empty.
 */
const RECHECK_MS = 5_000
/** How long the controller omits `status.healthChecks` after the API server has pruned that field because the CRD is outdated. */
const OLDER_CRD_MS = 60_000

export function createClusterController(deps: ControllerDeps): Controller {
  const notes = createNotePublisher(deps.recorder, deps.log)
  const throttle = createStatusThrottle(deps.clock, STATUS_INTERVAL_MS)
  const podsSeenAt = new Map<string, number>()
  let reportsHealthFrom = 0

  async function reconcile(cluster: ManagedCluster, key: string): Promise<ReconcileResult> {
    const operations = operationsOf(deps, cluster.metadata)
    const seen = await observeCluster(deps, cluster, { withoutScheduling: true })
    const healthReports = deps.clock.monotonic() < reportsHealthFrom ? [] : deps.health.reports(cluster)
    const observed = { ...seen.facts, cluster, operations, healthReports }
    const deletion = await reconcileFinalizer(deps, observed, seen)
    if (deletion === 'changed') return {}
    if (await settleAftermath(deps, observed, podsSeenAt)) return {}
    const plan = await planCluster(deps, observed, deletion?.message)
    notes.publish(cluster, [...plan.notes, ...(await keepHooks(cluster, seen))])
    await trimHistory(deps, operations)
    const writeInMs = await writeStatusThrottled(key, cluster, plan)
    return {
      requeueAfterMs: earliest(
        deletion ? DELETION_MS : SCAN_MS,
        writeInMs,
        hasJustFailed(healthReports, deps.clock.now()) ? RECHECK_MS : undefined,
        outagePollMs(operations, deps.clock.now()),
        plan.requeueAfterMs,
        deps.providerLinks.of(cluster)?.pollInMs,
      ),
    }
  }

  /**
   * Writes the planned status, but postpones a write that changes only counts if the last write was recent. Returns the
   * time until a postponed write is due.
   */
  async function writeStatusThrottled(
    key: string,
    cluster: ManagedCluster,
    plan: ManagedClusterPlan,
  ): Promise<number | undefined> {
    if (plan.actions.length === 0) return undefined
    const wait = throttle.waitMs(key)
    if (wait > 0 && onlyCounts(cluster, plan.status)) return wait
    try {
      await writeStatus(deps.client, deps.caches.clusters, cluster, plan.status)
    } catch (error) {
      if (!dropsOnlyHealth(error)) throw error
      reportsHealthFrom = deps.clock.monotonic() + OLDER_CRD_MS
      deps.log.warn({ ManagedCluster: cluster.metadata.name }, OLDER_CRD)
    }
    throttle.written(key)
    return undefined
  }

  return createController(deps, {
    name: 'managedcluster',
    subjects: deps.caches.clusters,
    sources: (controller) => [
      enqueueOnChange(deps.caches.operations, controller, clusterKeys),
      deps.sessions.on((cluster) => controller.enqueueAfter(cluster, DEBOUNCE_MS)),
    ],
    guard: (guarded) => deps.nodeCrdGuard.suspend(guarded),
    reconcile,
    async forget(key) {
      for (const memory of [notes, throttle, deps.health, deps.providerLinks]) memory.forget(key)
      podsSeenAt.delete(key)
      await deps.sessions.forget(key)
      return { requeueAfterMs: await forgetOrphans(deps, operationsOf(deps, splitKey(key))) }
    },
  })
}

/**
 * Cleans up after an operation: returns recovered nodes to the load balancers, keeps its gaps up to date, and
 * removes recovered workloads from `status.damage`. Returns true if it wrote the cluster's status, which triggers the next
 * reconcile.
 */
async function settleAftermath(
  deps: ControllerDeps,
  observed: ManagedClusterObserved,
  podsSeenAt: Map<string, number>,
): Promise<boolean> {
  const { cluster } = observed
  if (isDeleting(cluster) || !hasAftermath(observed)) return false
  const seen = await observeCluster(deps, cluster)
  const now = deps.clock.now()
  const withPods = { ...seen.facts, cluster, capabilities: capabilitiesOf(seen), freezes: [] }
  for (const { operation, status } of planGapRecords(
    withPods,
    observed.operations,
    now,
    podsSeenAt.get(objectKey(cluster)),
  ))
    await writeStatus(deps.client, deps.caches.operations, operation, status)
  if (seen.facts.scheduling !== undefined) podsSeenAt.set(objectKey(cluster), now)
  const { damage, writes } = planAftermath(withPods, now)
  for (const write of writes)
    if (seen.session) await patchNode(seen.session, write, changeOf(marksOf(cluster), write, now))
  if (damage?.length === cluster.status?.damage?.length) return false
  await writeStatus(
    deps.client,
    deps.caches.clusters,
    cluster,
    omitUndefined<ManagedClusterStatus>({ ...cluster.status, damage }),
  )
  return true
}

const hasJustFailed = (reports: readonly HealthCheckStatus[], now: number): boolean =>
  reports.some(({ result, since }) => result === 'Failing' && now - Date.parse(since) < 2 * RECHECK_MS)

const OLDER_CRD =
  'the CRD of ManagedCluster has no status.healthChecks, so other replicas cannot preview health checks; run `kubectl apply -k deploy/crds`'

/**
 * Reports whether the API server pruned only `status.healthChecks` from a status write. No decision depends on that
 * field, so its loss need not pause the controllers as other pruned fields do.
 */
const dropsOnlyHealth = (error: unknown): boolean =>
  error instanceof StatusPrunedError &&
  prunedFields(error.status, error.stored).every((field) => field === 'status.healthChecks')

/**
 * Plans the cluster's status. If the state would change, it plans again with a fresh read from the provider, because
 * the cached machine list may lack the machine of a Node that has just joined.
 */
async function planCluster(
  deps: ControllerDeps,
  observed: ManagedClusterObserved,
  deletionWaits?: string,
): Promise<ManagedClusterPlan> {
  const { cluster, operations, healthReports } = observed
  const cached = planManagedCluster(observed, deps.clock.now(), deletionWaits)
  if (cached.status.state === stateOf(cluster)) return cached
  const { facts } = await observeCluster(deps, cluster, {
    freshMachines: true,
    freshControlPlane: true,
    withoutScheduling: true,
  })
  return planManagedCluster({ ...facts, cluster, operations, healthReports }, deps.clock.now(), deletionWaits)
}

/**
 * Reports whether an operation is running and the new status keeps the same state and error. Such a write mostly
 * updates counts, on which no decision depends, so it can wait.
 */
function onlyCounts({ status }: ManagedCluster, next: ManagedClusterStatus): boolean {
  const isHeld = status?.operation !== undefined && next.operation !== undefined
  return isHeld && status.state === next.state && status.lastError === next.lastError
}
