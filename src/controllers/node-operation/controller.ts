/** The NodeOperation controller: its event sources and its reconcile function. */

import { Finalizer } from '../../api/v1alpha1/labels.ts'
import type { NodeOperation, NodeOperationStatus } from '../../api/v1alpha1/node-operation.ts'
import { OperationPhase } from '../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import { NODE_OPERATIONS } from '../../api/v1alpha1/resources.ts'
import { earliest } from '../../base/earliest.ts'
import { planNodeOperation } from '../../core/nodes/cluster/plan-node-operation.ts'
import { operationStatus } from '../../core/nodes/run/operation-status.ts'
import type { RolloutPlan } from '../../core/nodes/state/cluster-insight.ts'
import { runsCommands } from '../../core/nodes/state/command.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import { hasEnded } from '../../core/nodes/state/operation.ts'
import { note } from '../../core/nodes/state/step.ts'
import { sameStatus } from '../../core/status-equality.ts'
import type { Controller, ReconcileResult } from '../../kube/controller/controller.ts'
import { createController } from '../../kube/controller/controller.ts'
import { enqueueOnChange } from '../../kube/controller/sources.ts'
import { removeFinalizer } from '../../kube/finalizers.ts'
import { objectKey, splitKey } from '../../kube/object-key.ts'
import { writeStatus } from '../../kube/write-status.ts'
import { operationsOf } from '../cluster/operations-of.ts'
import { createStatusThrottle, type StatusThrottle } from '../cluster/status-throttle.ts'
import type { ControllerDeps } from '../deps.ts'
import { createNotePublisher, recordEvent } from '../note-publisher.ts'
import { Drains } from './drains.ts'
import { AT_ONCE_MS, type Execution, executeOperation } from './execute.ts'
import { HookJobs } from './hook-jobs.ts'
import { recordNodeEvents } from './node-events.ts'
import { NodeLeases } from './node-leases.ts'
import { NodeRefusals } from './node-refusals.ts'
import { observeOperation, type RunMemory } from './observe.ts'
import { Placeholders } from './placeholders.ts'
import { PodWatch } from './pod-watch.ts'
import { createPreviews } from './preview.ts'
import { ReconcilePace } from './reconcile-pace.ts'

/** The delay between a node or pod event and the reconcile, so that a burst of events causes only one. */
const DEBOUNCE_MS = 50

/**
 * The minimum interval between an operation's status writes, unless `urgentPart` has changed. It limits the number of
 * writes for each node.
 */
const STATUS_INTERVAL_MS = 2_000

/** A run passes the plan that it has just made, so that its operation is not predicted a second time. */
export function createOperationController(
  deps: ControllerDeps,
  statusIntervalMs = STATUS_INTERVAL_MS,
  known?: RolloutPlan,
): Controller {
  const memories = new Map<string, RunMemory>()
  // Refused Node writes are remembered beyond the operation's end, because the cleanup that follows must know which writes to give up on.
  const refusals = new Map<string, NodeRefusals>()
  const previews = createPreviews(deps, known)
  const notes = createNotePublisher(deps.recorder, deps.log)
  const throttle = createStatusThrottle(deps.clock, statusIntervalMs)

  function dropMemory(key: string): void {
    memories.get(key)?.pods.stop()
    memories.delete(key)
    deps.timelines.forget(key)
  }

  async function reconcile(operation: NodeOperation, key: string, signal: AbortSignal): Promise<ReconcileResult> {
    const cluster = deps.caches.clusters.get(operation.metadata.namespace, operation.spec.clusterRef.name)
    if (cluster === undefined) return await withoutCluster(deps, operation)
    if (!isOpen(operation) && lockOf(cluster)?.uid !== operation.metadata.uid) return {}
    const memory = memories.getOrInsertComputed(key, () => createMemory(deps, refusals.get(key)))
    refusals.set(key, memory.refusals)
    const view = await observeOperation(deps, memory, { operation, cluster })
    const preview = await previews.of(view)
    memory.pods.expect(preview.forecast)
    const planned = planNodeOperation(view.observed, deps.clock.now())
    const execution = await executeOperation({ deps, ...memory, signal }, view, planned)
    if (execution === undefined) return { requeueAfterMs: AT_ONCE_MS }
    const { plan, nextInMs } = execution
    const newNotes = notes.publish(operation, [...plan.notes, ...preview.notes])
    recordNodeEvents(
      { operation, recorder: deps.recorder, session: view.session, isRun: runsCommands(cluster) },
      newNotes,
    )
    deps.meter.planned(operation, plan.status)
    const recordInMs = await deps.timelines.recorderOf(operation, deps.client).record(view.observed, plan)
    const writeInMs = await writeStatusThrottled(deps, throttle, execution)
    if (hasEnded({ ...operation, status: plan.status })) {
      dropMemory(key)
      previews.forget(operation.metadata.uid)
    }
    const pods = view.observed.scheduling?.pods.length ?? 0
    await memory.pace.rest(pods, signal)
    const pollInMs = memory.pace.pollInMs(pods, plan)
    return { requeueAfterMs: earliest(nextInMs, pollInMs, view.link?.pollInMs, writeInMs, recordInMs) }
  }

  return createController(deps, {
    name: 'nodeoperation',
    subjects: deps.caches.operations,
    sources: (controller) => [...sources(deps, controller), () => [...memories.keys()].forEach(dropMemory)],
    guard: (guarded) => deps.nodeCrdGuard.suspend(guarded),
    reconcile,
    forget(key) {
      notes.forget(key)
      throttle.forget(key)
      refusals.delete(key)
      dropMemory(key)
    },
  })
}

const createMemory = (deps: ControllerDeps, refusals = new NodeRefusals(deps)): RunMemory => ({
  drains: new Drains(deps),
  hookJobs: new HookJobs(deps.clock),
  pace: new ReconcilePace(deps.clock),
  placeholders: new Placeholders(deps.clock),
  pods: new PodWatch(deps.clock),
  leases: new NodeLeases(deps.clock),
  refusals,
})

/**
 * Returns the parts of an operation's status whose changes are written without delay. They include the gaps (times when
 * a workload had no Ready pod), which a new leader could not reconstruct.
 */
const urgentPart = ({ phase, gaps }: NodeOperationStatus = {}): object => ({
  phase,
  gaps: gaps?.items,
  forecast: gaps?.forecast,
})

/**
 * Writes the planned status, but postpones a write that is not urgent if the last one was recent. Returns the time
 * until a postponed write is due.
 */
async function writeStatusThrottled(
  { client, caches }: ControllerDeps,
  throttle: StatusThrottle,
  { operation, plan: { status } }: Execution,
): Promise<number | undefined> {
  const key = objectKey(operation)
  const wait = throttle.waitMs(key)
  if (sameStatus(urgentPart(status), urgentPart(operation.status)) && wait > 0) return wait
  const stored = await writeStatus(client, caches.operations, operation, status)
  if (stored !== undefined && stored !== operation) throttle.written(key)
  return undefined
}

/** Fails an operation whose cluster does not exist, and removes its finalizer once it has ended. */
async function withoutCluster(deps: ControllerDeps, operation: NodeOperation): Promise<ReconcileResult> {
  if (hasEnded(operation)) {
    await removeFinalizer(deps.client, NODE_OPERATIONS, operation, Finalizer.nodeOperation)
    return {}
  }
  const { clock, recorder } = deps
  const message = `ManagedCluster ${operation.spec.clusterRef.name} does not exist`
  const step = { phase: OperationPhase.Failed, reason: NodeReason.ClusterMissing, message }
  recordEvent(recorder, operation, note(step.reason, message, 'Warning'))
  await writeStatus(
    deps.client,
    deps.caches.operations,
    operation,
    operationStatus({ operation, step, now: clock.now() }),
  )
  return {}
}

/**
 * Subscribes to the changes that reconcile an open operation: its ManagedCluster, any trigger ConfigMap, and the events
 * of the cluster's session, such as changes to nodes and relevant pods.
 */
function sources(deps: ControllerDeps, controller: Controller): (() => void)[] {
  const { clusters, operations, triggers } = deps.caches
  const openOf = (cluster: Parameters<typeof operationsOf>[1]): string[] =>
    operationsOf(deps, cluster).filter(isOpen).map(objectKey)
  return [
    enqueueOnChange(clusters, controller, ({ metadata }) => openOf(metadata)),
    // A change to a trigger reconciles the operations of all clusters, because an edit may move a freeze from one cluster to another.
    enqueueOnChange(triggers, controller, () => operations.list().filter(isOpen).map(objectKey)),
    deps.sessions.on((cluster) => {
      for (const key of openOf(splitKey(cluster))) controller.enqueueAfter(key, DEBOUNCE_MS)
    }),
  ]
}

/** Reports whether an operation still needs reconciling: it has not ended, or it still has a finalizer. */
const isOpen = (operation: NodeOperation): boolean =>
  !hasEnded(operation) || (operation.metadata.finalizers ?? []).length > 0
