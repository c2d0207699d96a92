/**
 * Starts and stops node operations for each ManagedCluster, in response to trigger ConfigMaps and the cluster's
 * automatic policy. The caches only show whether there is work; every write is planned from fresh reads.
 */

import { isUnobserved } from '../../api/resource.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { planRotation, type RotationPlan } from '../../core/nodes/rotation/plan-rotation.ts'
import { triggerCluster } from '../../core/nodes/state/freeze.ts'
import { sameStatus } from '../../core/status-equality.ts'
import type { Controller, ReconcileResult } from '../../kube/controller/controller.ts'
import { createController } from '../../kube/controller/controller.ts'
import { enqueueOnChange } from '../../kube/controller/sources.ts'
import { keyOf } from '../../kube/object-key.ts'
import { writeStatus } from '../../kube/write-status.ts'
import { clusterKeys } from '../cluster/operations-of.ts'
import type { ControllerDeps } from '../deps.ts'
import { createNotePublisher } from '../note-publisher.ts'
import { executeRotation } from './execute.ts'
import { observeCached, observeFresh, withTriggerCheck } from './observe.ts'

/** The delay between a node event and the reconcile, so that a burst of events causes only one. */
const DEBOUNCE_MS = 1_000

export function createRotationController(deps: ControllerDeps): Controller {
  const { caches, clock } = deps
  const notes = createNotePublisher(deps.recorder, deps.log)

  async function reconcile(cluster: ManagedCluster, key: string): Promise<ReconcileResult> {
    // There is nothing to do until the ManagedCluster controller has written the cluster's first status.
    if (isUnobserved(cluster)) {
      notes.forget(key)
      return {}
    }
    const observed = await observeCached(deps, cluster)
    const draft = planRotation(observed, clock.now())
    const isIdle =
      draft.actions.length + observed.triggers.length === 0 && sameStatus(cluster.status ?? {}, draft.status)
    const plan = isIdle ? draft : await act(deps, cluster)
    notes.publish(cluster, plan?.notes ?? [], (about) => caches.triggers.get(cluster.metadata.namespace, about.name))
    return { requeueAfterMs: plan?.requeueAfterMs }
  }

  return createController(deps, {
    name: 'rotation',
    subjects: caches.clusters,
    sources: (controller) => [
      enqueueOnChange(caches.operations, controller, clusterKeys),
      enqueueOnChange(caches.triggers, controller, (trigger) => [
        keyOf(trigger.metadata.namespace, triggerCluster(trigger) ?? ''),
      ]),
      deps.sessions.on((cluster) => controller.enqueueAfter(cluster, DEBOUNCE_MS)),
    ],
    guard: (guarded) => deps.nodeCrdGuard.suspend(guarded),
    reconcile,
    forget: notes.forget,
  })
}

async function act(deps: ControllerDeps, cached: ManagedCluster): Promise<RotationPlan | undefined> {
  const observed = await observeFresh(deps, cached)
  if (observed === undefined) return undefined
  const plan = planRotation(await withTriggerCheck(deps, observed), deps.clock.now())
  const cluster =
    (await writeStatus(deps.client, deps.caches.clusters, observed.cluster, plan.status)) ?? observed.cluster
  for (const action of plan.actions) await executeRotation(deps, cluster, action)
  return plan
}
