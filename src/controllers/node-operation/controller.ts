/** The NodeOperation controller: what triggers a reconcile, and the reconcile itself. */

import { Finalizer } from '../../api/v1alpha1/labels.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { OperationPhase } from '../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import { NODE_OPERATIONS } from '../../api/v1alpha1/resources.ts'
import { earliest } from '../../base/earliest.ts'
import { holderOf } from '../../core/nodes/cluster/held-cluster.ts'
import { hasEnded, operationStatus } from '../../core/nodes/run/operation-status.ts'
import { type NodeOperationPlan, planNodeOperation } from '../../core/nodes/run/plan-node-operation.ts'
import { note } from '../../core/nodes/run/step.ts'
import { type Controller, createController, type ReconcileResult } from '../../kube/controller/controller.ts'
import { enqueueOnChange } from '../../kube/controller/sources.ts'
import { withSources } from '../../kube/controller/with-sources.ts'
import { removeFinalizer } from '../../kube/finalizers.ts'
import { objectKey, splitKey } from '../../kube/object-key.ts'
import { BY_CLUSTER } from '../cluster/caches.ts'
import type { NodeDeps } from '../cluster/deps.ts'
import { createStatusThrottle, type StatusThrottle } from '../cluster/status-throttle.ts'
import { createNotePublisher, recordEvent } from '../note-publisher.ts'
import { Drains } from './drains.ts'
import { AT_ONCE_MS, executeOperation, writeOperationStatus } from './execute.ts'
import { recordNodeEvents } from './node-events.ts'
import type { OperationSubject } from './observe.ts'
import { cachedSubject, observeOperation } from './observe.ts'
import { createPreviews } from './preview.ts'

/** Debounces bursts of node and pod events. */
const GATHER_MS = 50

/** Minimum interval between status writes within a phase, which keeps writes per node low. */
const SHOW_MS = 2_000

export function createOperationController(deps: NodeDeps): Controller {
  const drainsByOperation = new Map<string, Drains>()
  const previews = createPreviews(deps)
  const notes = createNotePublisher(deps.recorder, deps.log)
  const pace = createStatusThrottle(deps.clock, SHOW_MS)
  const controller = createController({
    name: 'nodeoperation',
    concurrency: 4,
    clock: deps.clock,
    log: deps.log,
    metrics: deps.metrics('nodeoperation'),
    reconcile: deps.crdGuard.suspend(reconcile),
  })

  async function reconcile(key: string, signal: AbortSignal): Promise<ReconcileResult> {
    const { operation, cluster } = cachedSubject(deps, key)
    if (operation === undefined) {
      notes.forget(key)
      pace.forget(key)
      drainsByOperation.delete(key)
      return {}
    }
    if (cluster === undefined) return await withoutCluster(deps, operation)
    if (!isOpen(operation) && holderOf(cluster)?.uid !== operation.metadata.uid) return {}
    return await pass(key, { operation, cluster }, signal)
  }

  async function pass(key: string, subject: OperationSubject, signal: AbortSignal): Promise<ReconcileResult> {
    const { operation } = subject
    const drains = drainsByOperation.get(key) ?? new Drains(deps)
    drainsByOperation.set(key, drains)
    const view = await observeOperation(deps, drains, subject)
    const preview = await previews.notesFor(view)
    const planned = planNodeOperation(view.observed, deps.clock.now())
    const execution = await executeOperation({ deps, drains, signal }, view, planned)
    if (execution === undefined) return { requeueAfterMs: AT_ONCE_MS }
    const { plan, nextInMs } = execution
    const newNotes = notes.publish(operation, [...plan.notes, ...preview])
    recordNodeEvents({ operation, recorder: deps.recorder, session: view.session }, newNotes)
    deps.meter.planned(operation, plan.status)
    if (hasEnded({ ...operation, status: plan.status })) {
      drainsByOperation.delete(key)
      previews.forget(operation.metadata.uid)
    }
    const showIn = await show(deps, pace, operation, plan)
    return { requeueAfterMs: earliest(nextInMs, plan.requeueAfterMs, view.link?.pollInMs, showIn) }
  }

  return withSources(controller, () => sources(deps, controller))
}

/** Returns when the status has to be shown, if not now. */
async function show(
  deps: NodeDeps,
  pace: StatusThrottle,
  operation: NodeOperation,
  { status }: NodeOperationPlan,
): Promise<number | undefined> {
  const key = objectKey(operation)
  const latest = deps.own.operations.latest(operation)
  const wait = pace.waitMs(key)
  if (status.phase === latest.status?.phase && wait > 0) return wait
  const before = latest.metadata.resourceVersion
  await writeOperationStatus(deps, latest, status)
  if (deps.own.operations.latest(operation).metadata.resourceVersion !== before) pace.shown(key)
  return undefined
}

/** It cannot take a cluster that is not there; one that has ended holds nothing any more. */
async function withoutCluster(deps: NodeDeps, operation: NodeOperation): Promise<ReconcileResult> {
  if (hasEnded(operation)) {
    await removeFinalizer(deps.client, NODE_OPERATIONS, operation, Finalizer.nodeOperation)
    return {}
  }
  const { clock, recorder } = deps
  const message = `ManagedCluster ${operation.spec.clusterRef.name} does not exist`
  const step = { phase: OperationPhase.Failed, reason: NodeReason.ClusterMissing, message }
  recordEvent(recorder, operation, note(step.reason, message, 'Warning'))
  await writeOperationStatus(deps, operation, operationStatus({ operation, step, now: clock.now() }))
  return {}
}

/** An operation is reconciled when it, its cluster, a node, or a pod on a cordoned node changes. */
function sources(deps: NodeDeps, controller: Controller): (() => void)[] {
  const { clusters, operations, triggers } = deps.caches
  const openOf = (namespace: string | undefined, cluster: string): string[] =>
    operations
      .byIndex(BY_CLUSTER, cluster)
      .filter((one) => one.metadata.namespace === namespace && isOpen(one))
      .map(objectKey)
  return [
    enqueueOnChange(operations, controller),
    enqueueOnChange(clusters, controller, ({ metadata }) => openOf(metadata.namespace, metadata.name)),
    // An edit may move a freeze from one cluster to another.
    enqueueOnChange(triggers, controller, () => operations.list().filter(isOpen).map(objectKey)),
    deps.sessions.on((cluster) => {
      const { namespace, name } = splitKey(cluster)
      for (const key of openOf(namespace, name)) controller.enqueueAfter(key, GATHER_MS)
    }),
  ]
}

/** Ended ones too, until they hold nothing any more. */
const isOpen = (operation: NodeOperation): boolean =>
  !hasEnded(operation) || (operation.metadata.finalizers ?? []).length > 0
