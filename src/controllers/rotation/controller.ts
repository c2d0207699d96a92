/** Runs the Freeze/Rotate state machine of each cluster. The caches only tell whether there is work: writes follow fresh reads. */
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { MANAGED_CLUSTERS } from '../../api/v1alpha1/resources.ts'
import { triggerCluster } from '../../core/nodes/rotation/freeze.ts'
import { planRotation, type RotationPlan } from '../../core/nodes/rotation/plan-rotation.ts'
import { sameStatus } from '../../core/status-equality.ts'
import { type Controller, createController, type ReconcileResult } from '../../kube/controller/controller.ts'
import { enqueueOnChange } from '../../kube/controller/sources.ts'
import { withSources } from '../../kube/controller/with-sources.ts'
import { keyOf, splitKey } from '../../kube/object-key.ts'
import type { NodeDeps } from '../cluster/deps.ts'
import { createNotePublisher } from '../note-publisher.ts'
import { writeStatus } from '../write-status.ts'
import { executeRotation } from './execute.ts'
import { observeCached, observeFresh, withTriggerCheck } from './observe.ts'

/** Debounces bursts of node events. */
const GATHER_MS = 1_000

export function createRotationController(deps: NodeDeps): Controller {
  const { caches, clock } = deps
  const notes = createNotePublisher(deps.recorder, deps.log)
  const controller = createController({
    name: 'rotation',
    concurrency: 4,
    clock,
    log: deps.log,
    metrics: deps.metrics('rotation'),
    reconcile: deps.crdGuard.suspend(reconcile),
  })

  async function reconcile(key: string): Promise<ReconcileResult> {
    const { namespace, name } = splitKey(key)
    const cached = caches.clusters.get(namespace, name)
    // The scanner writes the first status.
    if (cached?.status === undefined) {
      notes.forget(key)
      return {}
    }
    const cluster = deps.own.clusters.latest(cached)
    const observed = await observeCached(deps, cluster)
    const draft = planRotation(observed, clock.now())
    const isIdle =
      draft.actions.length + observed.triggers.length === 0 && sameStatus(cluster.status ?? {}, draft.status)
    const plan = isIdle ? draft : await act(deps, cluster)
    notes.publish(cluster, plan?.notes ?? [], (about) => caches.triggers.get(namespace, about.name))
    return { requeueAfterMs: plan?.requeueAfterMs }
  }

  return withSources(controller, () => [
    enqueueOnChange(caches.clusters, controller),
    enqueueOnChange(caches.operations, controller, ({ metadata, spec }) => [
      keyOf(metadata.namespace, spec.clusterRef.name),
    ]),
    enqueueOnChange(caches.triggers, controller, (trigger) => [
      keyOf(trigger.metadata.namespace, triggerCluster(trigger) ?? ''),
    ]),
    deps.sessions.on((cluster) => controller.enqueueAfter(cluster, GATHER_MS)),
  ])
}

async function act(deps: NodeDeps, cached: ManagedCluster): Promise<RotationPlan | undefined> {
  const observed = await observeFresh(deps, cached)
  if (observed === undefined) return undefined
  const plan = planRotation(await withTriggerCheck(deps, observed), deps.clock.now())
  let { cluster } = observed
  const record = (written: ManagedCluster): void => {
    cluster = written
    deps.own.clusters.record(written)
  }
  await writeStatus({ client: deps.client, type: MANAGED_CLUSTERS, record }, cluster, plan.status)
  for (const action of plan.actions) await executeRotation(deps, cluster, action)
  return plan
}
