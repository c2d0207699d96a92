/**
 * Updates the metrics of managed clusters. Gauges follow the cached objects, and drains and health checks report their
 * own results. The duration of node steps comes from each planned status, because status writes are throttled and may
 * skip a step.
 */
import type { Registry } from 'prom-client'
import { parseTimestamp } from '../../api/timestamp.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation, NodeOperationStatus } from '../../api/v1alpha1/node-operation.ts'
import { NODE_STEPS, type NodeStep } from '../../api/v1alpha1/node-operation.ts'
import { CLUSTER_STATES, OPERATION_PHASES } from '../../api/v1alpha1/node-phases.ts'
import type { EvictionAnswer } from '../../core/drain/model.ts'
import { groupBudget } from '../../core/nodes/limits/budget.ts'
import { freezeName } from '../../core/nodes/state/freeze.ts'
import { hasEnded } from '../../core/nodes/state/operation.ts'
import type { SendResult } from '../../core/notifications/plan-outbox.ts'
import type { Informer } from '../../kube/cache/informer.ts'
import type { Clock } from '../../kube/clock.ts'
import type { Log } from '../../kube/log.ts'
import type { ControllerCaches } from '../caches.ts'
import { BY_CLUSTER } from '../caches.ts'
import { createNodeMetrics, type NodeMetrics, named } from '../node-metrics.ts'
import type { CheckResult } from './health/monitor.ts'
import { createStopwatches, type Stopwatches } from './stopwatches.ts'

export interface NodeMeter {
  /** Updates the gauges from informer events while this replica leads. Returns a function that stops the updates and clears the gauges. */
  follow(caches: ControllerCaches): () => void
  /** Updates the metrics of node steps from the status that was planned for an operation. */
  planned(operation: NodeOperation, status: NodeOperationStatus): void
  /** Counts the result of one eviction request. `cluster` is the name of the ManagedCluster. */
  evicted(cluster: string, answer: EvictionAnswer['answer']): void
  checked(result: CheckResult): void
  notified(cluster: string, receiver: string, result: SendResult['state']): void
}

interface NodeMeterOptions {
  readonly registry: Registry
  readonly clock: Clock
  readonly log: Log
}

export function createNodeMeter(options: NodeMeterOptions): NodeMeter {
  return new Meter(options)
}

class Meter implements NodeMeter {
  readonly #clock: Clock
  readonly #log: Log
  readonly #metrics: NodeMetrics
  readonly #steps: Stopwatches<NodeStep>
  readonly #batches: Stopwatches<string>
  /** The monotonic time up to which each frozen cluster's time has been counted. */
  readonly #frozen = new Map<string, number>()
  /** The time since which each cluster has had nodes that wait for automatic mode, in epoch milliseconds. */
  readonly #waitingSince = new Map<string, number | undefined>()

  constructor({ registry, clock, log }: NodeMeterOptions) {
    this.#clock = clock
    this.#log = log
    this.#metrics = createNodeMetrics(registry, () => {
      this.#countFrozen()
      this.#ageWaiting()
    })
    this.#steps = createStopwatches(clock)
    this.#batches = createStopwatches(clock)
  }

  follow(caches: ControllerCaches): () => void {
    const stops = [
      caches.clusters.on(({ type, object, old }) => {
        if (type === 'DELETED') this.#forget(object)
        else this.#cluster(object, caches.operations)
        if (type === 'MODIFIED' && old !== undefined) this.#removeStaleSeries(old, object)
      }),
      caches.operations.on(({ type, object, old }) => {
        this.#operations(object, caches.operations)
        if (type === 'MODIFIED' && old !== undefined && !hasEnded(old) && hasEnded(object)) this.#ended(object)
        if (type === 'DELETED') this.#leave(object)
      }),
    ]
    return () => {
      for (const stop of stops) stop()
      this.#countFrozen()
      this.#frozen.clear()
      this.#waitingSince.clear()
      this.#steps.clear()
      this.#batches.clear()
      this.#metrics.clearGauges()
    }
  }

  planned(operation: NodeOperation, status: NodeOperationStatus): void {
    const { uid } = operation.metadata
    const open = hasEnded({ ...operation, status }) ? [] : (status.nodes ?? [])
    const present = open.map(({ name, step, since }) => ({ name, state: step, since: parseTimestamp(since) }))
    for (const { state, next, seconds } of this.#steps.update(uid, present)) this.#stepEnded(state, next, seconds)
    const cluster = operation.spec.clusterRef.name
    for (const step of NODE_STEPS) {
      this.#metrics.steps.set({ ...named(cluster), step }, open.filter((node) => node.step === step).length)
    }
  }

  evicted(cluster: string, answer: EvictionAnswer['answer']): void {
    this.#metrics.evictions.inc({ ...named(cluster), result: EVICTIONS[answer] ?? 'failed' })
  }

  notified(cluster: string, receiver: string, result: SendResult['state']): void {
    this.#metrics.notifications.inc({ ...named(cluster), receiver, result })
  }

  checked({ cluster, check, type, passed, seconds }: CheckResult): void {
    this.#metrics.checkPassing.set({ ...named(cluster), check }, passed ? 1 : 0)
    this.#metrics.checks.inc({ type, result: passed ? 'passed' : 'failed' })
    this.#metrics.checkDuration.observe({ type }, seconds)
  }

  #cluster(object: ManagedCluster, operations: Informer<NodeOperation>): void {
    const { name: cluster, namespace } = object.metadata
    const { state = 'Created', operation: lock, freezes = [] } = object.status ?? {}
    for (const one of CLUSTER_STATES)
      this.#metrics.clusterState.set({ ...named(cluster), state: one }, one === state ? 1 : 0)
    const isAutoFrozen = freezes.some(({ name }) => name === freezeName(object, 'autofreeze'))
    this.#metrics.autoFrozen.set(named(cluster), isAutoFrozen ? 1 : 0)
    this.#groups(object, lock && operations.get(namespace, lock.name)?.spec.maxUnavailable)
    this.#batch(object)
    this.#waiting(object)
    this.#metrics.initCluster(
      cluster,
      object.spec.healthChecks.map(({ type }) => type),
      object.spec.notifications?.map(({ name }) => name),
    )
  }

  #groups({ metadata: { name: cluster }, spec, status }: ManagedCluster, asked: number | string | undefined): void {
    const groups = status?.groups ?? []
    const workers = groups.reduce((sum, { type, nodes }) => sum + (type === 'worker' ? nodes : 0), 0)
    for (const { name: group, nodes, outOfDate, unavailable } of groups) {
      this.#metrics.nodes.set({ ...named(cluster), group }, nodes)
      this.#metrics.outOfDate.set({ ...named(cluster), group }, outOfDate)
      this.#metrics.unavailable.set({ ...named(cluster), group }, unavailable)
      const of = spec.nodeGroups.find(({ name }) => name === group)
      this.#metrics.budget.set({ ...named(cluster), group }, groupBudget(of, { asked, members: nodes, workers }))
    }
  }

  #waiting({ metadata: { name: cluster }, status }: ManagedCluster): void {
    const { nodes = 0, since, stall } = status?.policy?.waiting ?? {}
    this.#metrics.waiting.set(named(cluster), nodes)
    this.#metrics.blocked.set(named(cluster), stall?.blocked ? 1 : 0)
    this.#waitingSince.set(cluster, nodes === 0 ? undefined : parseTimestamp(since))
  }

  #ageWaiting(): void {
    const now = this.#clock.now()
    for (const [cluster, since = now] of this.#waitingSince)
      this.#metrics.waitingSeconds.set(named(cluster), (now - since) / 1000)
  }

  /** Removes the metric series of node groups and health checks that were removed from the cluster. */
  #removeStaleSeries(old: ManagedCluster, { metadata: { name: cluster }, spec, status }: ManagedCluster): void {
    const groups = new Set(status?.groups?.map(({ name }) => name))
    const checks = new Set(spec.healthChecks.map(({ name }) => name))
    const { nodes, outOfDate, unavailable, budget, checkPassing } = this.#metrics
    for (const { name: group } of old.status?.groups ?? []) {
      if (groups.has(group)) continue
      for (const metric of [nodes, outOfDate, unavailable, budget]) metric.remove({ ...named(cluster), group })
    }
    for (const { name: check } of old.spec.healthChecks)
      if (!checks.has(check)) checkPassing.remove({ ...named(cluster), check })
  }

  /** Records the duration of a batch once it has ended, that is, when it disappears from the status or the operation gets an outcome. */
  #batch({ metadata: { uid }, status }: ManagedCluster): void {
    const { batch, outcome: end } = status?.operation ?? {}
    const open = batch === undefined || end !== undefined ? [] : [batch.startedAt]
    const present = open.map((startedAt) => ({ name: 'batch', state: startedAt, since: parseTimestamp(startedAt) }))
    const outcome = end?.phase === 'Failed' ? 'failed' : 'done'
    for (const { seconds } of this.#batches.update(uid, present))
      this.#metrics.batchDuration.observe({ outcome }, seconds)
  }

  #operations(object: NodeOperation, operations: Informer<NodeOperation>): void {
    const cluster = object.spec.clusterRef.name
    const phases = operations.byIndex(BY_CLUSTER, cluster).map(({ status }) => status?.phase ?? 'Pending')
    for (const phase of OPERATION_PHASES) {
      this.#metrics.operations.set({ ...named(cluster), phase }, phases.filter((one) => one === phase).length)
    }
    this.#countFrozen()
    if (!phases.includes('Frozen')) this.#frozen.delete(cluster)
    else if (!this.#frozen.has(cluster)) this.#frozen.set(cluster, this.#clock.monotonic())
  }

  #ended({ spec, status }: NodeOperation): void {
    this.#metrics.ended.inc({ ...named(spec.clusterRef.name), type: spec.type, phase: status?.phase ?? '' })
  }

  #leave(operation: NodeOperation): void {
    this.planned(operation, { phase: 'Cancelled' })
  }

  #stepEnded(step: NodeStep, next: NodeStep | undefined, seconds: number): void {
    if (step === 'Failed' || step === 'Skipped') return
    this.#metrics.stepDuration.observe({ step }, seconds)
    if (step === 'Draining') this.#metrics.drainDuration.observe({ outcome: DRAINS[next ?? ''] ?? 'drained' }, seconds)
  }

  #countFrozen(): void {
    const now = this.#clock.monotonic()
    for (const [cluster, since] of this.#frozen) {
      this.#metrics.frozenSeconds.inc(named(cluster), (now - since) / 1000)
      this.#frozen.set(cluster, now)
    }
  }

  #forget({ metadata: { name, uid } }: ManagedCluster): void {
    this.#batches.update(uid, [])
    this.#frozen.delete(name)
    this.#waitingSince.delete(name)
    this.#metrics
      .forgetCluster(name)
      .catch((error: unknown) => this.#log.error({ err: error }, 'series of a deleted cluster stay'))
  }
}

const EVICTIONS: Partial<Record<EvictionAnswer['answer'], string>> = {
  Accepted: 'accepted',
  Gone: 'accepted',
  OtherPod: 'accepted',
  Budget: 'refused',
  Throttled: 'refused',
}

const DRAINS: Readonly<Record<string, string>> = { Failed: 'failed', Skipped: 'skipped' }
