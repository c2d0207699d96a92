/** The pool controller: its event sources and its reconcile function. */

import { isDeepStrictEqual } from 'node:util'
import type { KubeObject } from '../../api/resource.ts'
import type { ClusterPool, PoolStatus } from '../../api/v1alpha1/cluster-pool.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import { CLUSTER_POOLS } from '../../api/v1alpha1/resources.ts'
import { earliest } from '../../base/earliest.ts'
import { brokenInvariants, CHECKED_INVARIANTS } from '../../core/pool/invariants.ts'
import type { PoolObserved } from '../../core/pool/observed.ts'
import { planPool } from '../../core/pool/plan-pool.ts'
import { isNewPool } from '../../core/pool/revisions/restore.ts'
import { createExpectations } from '../../kube/cache/expectations.ts'
import type { Controller, ReconcileResult } from '../../kube/controller/controller.ts'
import { createController } from '../../kube/controller/controller.ts'
import { enqueueOnChange } from '../../kube/controller/sources.ts'
import { keyOf, objectKey, splitKey } from '../../kube/object-key.ts'
import type { ControllerDeps } from '../deps.ts'
import { createNotePublisher } from '../note-publisher.ts'
import { CHART_POLL_MS, localPathsOf } from './chart-digest.ts'
import { executePool } from './execute.ts'
import { IsolationChecks } from './isolation-checks.ts'
import { LeaseTally } from './lease-tally.ts'
import { observePool } from './observe.ts'
import { createFailingAddonGauge, observePoolMetrics } from './pool-metrics.ts'
import { readRestoredTemplates } from './stored-templates.ts'

/** During a burst of changes, the pause between two reconciles of a pool is this multiple of the last one's duration, within `BURST_MS`. */
const BURST_FACTOR = 50
const BURST_MS = { least: 100, most: 1_000 }

export function createPoolController(deps: ControllerDeps): Controller {
  const expectations = createExpectations({ caches: { ClusterInstance: deps.caches.instances }, clock: deps.clock })
  const notes = createNotePublisher(deps.recorder, deps.log)
  for (const invariant of CHECKED_INVARIANTS) deps.metrics.invariantViolations.inc({ invariant }, 0)
  const failingAddons = createFailingAddonGauge(deps.metrics)
  const tally = new LeaseTally()
  const isolation = new IsolationChecks(deps, (key) => controller.enqueue(key))
  const nextPass = new Map<string, number>()
  const controller = createController(deps, {
    name: 'pool',
    subjects: deps.caches.pools,
    filtersSubjects: true,
    sources: (queue) => [
      deps.caches.leases.on((change) => tally.see(change)),
      deps.forecasts.onRenewed((pool) => queue.enqueue(objectKey(pool))),
      ...sources(deps, queue, { enqueue: enqueueInBurst }),
    ],
    guard: (guarded) => deps.crdGuard.monitor(guarded),
    reconcile,
    async forget(key) {
      expectations.forget(key)
      nextPass.delete(key)
      notes.forget(key)
      failingAddons.forget(splitKey(key).name)
      deps.specInputs.forget(key)
      deps.createRefusals.delete(key)
      deps.storeRefusals.delete(key)
      tally.forget(key)
      isolation.forget(key)
      await deps.metrics.forgetPool(splitKey(key).name)
    },
  })

  /**
   * Enqueues a pool at once, or after a pause if it was reconciled a moment ago. A reconcile visits every member, so a
   * burst of events must not cause one each.
   */
  function enqueueInBurst(key: string): void {
    const wait = (nextPass.get(key) ?? Number.NEGATIVE_INFINITY) - deps.clock.monotonic()
    if (wait > 0) controller.enqueueAfter(key, wait)
    else controller.enqueue(key)
  }

  async function reconcile(pool: ClusterPool, key: string): Promise<ReconcileResult> {
    const { namespace = '', name } = pool.metadata
    if (isNewPool(pool)) await readRestoredTemplates(deps, pool)
    const began = deps.clock.monotonic()
    const observed = observePool(deps, expectations, { namespace, name })
    if (observed === undefined) return {}
    const now = deps.clock.now()
    const reports = tally.of(key)
    const check = isolation.follow(observed)
    const plan = planPool({ ...observed, reports, forecast: deps.forecasts.of(pool), isolation: check.result }, now)
    observePoolMetrics(deps.metrics, observed.pool, plan.status)
    failingAddons.observe(observed, now)
    checkInvariants(deps, observed, plan.status)
    const members = new Map<string, KubeObject>(observed.instances.map((item) => [item.metadata.uid, item]))
    notes.publish(observed.pool, plan.notes, (about) => members.get(about.uid ?? ''))
    nextPass.set(key, began + pauseAfter(deps.clock.monotonic() - began))
    await executePool({ deps, expectations, observed, now, onStatusWritten: () => tally.settle(key, reports) }, plan)
    const wait = expectations.waitMs(key)
    const poll = [...pool.spec.addons, ...observed.pool.spec.addons].some((addon) => localPathsOf(addon).length > 0)
      ? CHART_POLL_MS
      : undefined
    return { requeueAfterMs: earliest(plan.requeueAfterMs, wait, poll, check.waitMs) }
  }

  return controller
}

const pauseAfter = (spentMs: number): number =>
  Math.min(BURST_MS.most, Math.max(BURST_MS.least, spentMs * BURST_FACTOR))

/** Logs and counts the invariants that a pool violates. A violation is a bug in Kobe, and does not affect the plan. */
function checkInvariants({ metrics, log }: ControllerDeps, observed: PoolObserved, status: PoolStatus): void {
  for (const { invariant, message } of brokenInvariants(observed, status)) {
    metrics.invariantViolations.inc({ invariant })
    log.error({ ClusterPool: objectKey(observed.pool), invariant }, `broken invariant: ${message}`)
  }
}

/**
 * Subscribes to the changes that reconcile a pool: the pool itself, its members, its leases, its BootstrapConfigs and
 * its template Secrets.
 */
function sources(
  { caches, crdGuard }: ControllerDeps,
  controller: Controller,
  inBurst: Pick<Controller, 'enqueue'>,
): (() => void)[] {
  return [
    crdGuard.onProblem(() => {
      for (const pool of caches.pools.list()) controller.enqueue(objectKey(pool))
    }),
    caches.pools.on(({ type, object, old }) => {
      const mayWait = type === 'MODIFIED' && old !== undefined && isOnlyStatus(object, old)
      const target = mayWait ? inBurst : controller
      target.enqueue(objectKey(object))
    }),
    enqueueOnChange(caches.instances, inBurst, ({ metadata, spec }) =>
      spec.poolRef === undefined ? [] : [keyOf(metadata.namespace, spec.poolRef.name)],
    ),
    enqueueOnChange(caches.leases, inBurst, ({ metadata, spec }) => [keyOf(metadata.namespace, spec.poolRef)]),
    enqueueOnChange(caches.secrets, controller, ({ metadata }) =>
      poolsOfSecret(metadata).map((name) => keyOf(metadata.namespace, name)),
    ),
    enqueueOnChange(caches.bootstraps, controller, ({ metadata }) =>
      caches.pools
        .list()
        .filter((pool) => pool.spec.bootstraps.some(({ name }) => name === metadata.name))
        .map(objectKey),
    ),
  ]
}

function poolsOfSecret({ labels, ownerReferences = [] }: KubeObject['metadata']): string[] {
  if (ownerReferences.length === 0) return [labels?.[Label.pool] ?? []].flat()
  return ownerReferences.filter(({ kind }) => kind === CLUSTER_POOLS.kind).map(({ name }) => name)
}

/**
 * Reports whether a change has left a pool's spec, annotations, finalizers and deletion state alone. Such a change is
 * usually the controller's own status write, and needs no immediate reconcile.
 */
const isOnlyStatus = (now: ClusterPool, before: ClusterPool): boolean =>
  now.metadata.uid === before.metadata.uid &&
  now.metadata.generation === before.metadata.generation &&
  now.metadata.deletionTimestamp === before.metadata.deletionTimestamp &&
  isDeepStrictEqual(now.metadata.annotations, before.metadata.annotations) &&
  isDeepStrictEqual(now.metadata.finalizers, before.metadata.finalizers)
