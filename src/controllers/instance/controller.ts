/** The instance controller: its event sources, its reconcile function and its in-memory state. */

import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { InstancePhase } from '../../api/v1alpha1/phases.ts'
import { CLUSTER_INSTANCES } from '../../api/v1alpha1/resources.ts'
import { planInstance } from '../../core/instance/plan-instance.ts'
import type { Controller, ReconcileResult } from '../../kube/controller/controller.ts'
import { createController } from '../../kube/controller/controller.ts'
import { keyOf, objectKey } from '../../kube/object-key.ts'
import { BY_LEASE, BY_NAME, BY_POOL, type ControllerDeps } from '../deps.ts'
import { createNotePublisher, type NotePublisher } from '../note-publisher.ts'
import { executeInstance } from './execute.ts'
import { createInstanceMemories, type InstanceMemories } from './instance-memory.ts'
import { createInstanceMetrics, type InstanceMetrics } from './instance-metrics.ts'
import { observeInstance } from './observe.ts'
import { runHostJob } from './setup/bootstraps/host-job.ts'
import { createChartInstaller } from './setup/charts/installer.ts'
import { createMemberSetup, type MemberSetup } from './setup/member-setup.ts'
import { createSetupWarnings, type SetupWarnings } from './setup-warnings.ts'

/**
 * The maximum number of plan-and-execute passes in one reconcile. It exceeds the number of stages that a member can go
 * through without waiting.
 */
const MAX_PASSES = 12

export function createInstanceController(deps: ControllerDeps): Controller {
  const parts: InstanceParts = {
    deps,
    memories: createInstanceMemories(deps.clock),
    notes: createNotePublisher(deps.recorder, deps.log),
    setup: createMemberSetup({
      clock: deps.clock,
      log: deps.log,
      charts: deps.charts && createChartInstaller(deps.client, deps.charts, deps.clock),
      runJob: (run) => runHostJob(deps.client, run),
    }),
    warnings: createSetupWarnings(deps),
    metrics: createInstanceMetrics(deps),
  }
  return createController(deps, {
    name: 'instance',
    concurrency: 16,
    subjects: deps.caches.instances,
    filtersSubjects: true,
    sources: (controller) => [...sources(parts, controller), () => parts.setup.close()],
    guard: (guarded) => deps.crdGuard.monitor(guarded),
    reconcile: (instance) => reconcile(parts, instance),
  })
}

interface InstanceParts {
  readonly deps: ControllerDeps
  readonly memories: InstanceMemories
  readonly notes: NotePublisher
  readonly setup: MemberSetup
  readonly warnings: SetupWarnings
  readonly metrics: InstanceMetrics
}

async function reconcile(parts: InstanceParts, subject: ClusterInstance): Promise<ReconcileResult> {
  const { deps, memories, notes, setup, warnings, metrics } = parts
  for (let count = 0; count < MAX_PASSES; count += 1) {
    const instance = deps.caches.instances.get(subject.metadata.namespace, subject.metadata.name)
    if (instance === undefined) return {}
    const memory = memories.of(instance.metadata.uid)
    if (memory.released) return {}
    const observed = await observeInstance(deps, instance, memory)
    const plan = planInstance(observed, deps.clock.now())
    notes.publish(instance, plan.notes)
    const result = await executeInstance({ deps, setup, warnings, memory, observed }, plan)
    metrics.observe(instance, plan.status)
    if (result !== 'again') return result === 'done' ? { requeueAfterMs: plan.requeueAfterMs } : {}
  }
  deps.log.warn({ instance: objectKey(subject), passes: MAX_PASSES }, 'reconcile did not settle; requeueing')
  return { requeueAfterMs: 1_000 }
}

/**
 * Subscribes to the events that reconcile an instance: changes to the instance, its lease or its pool, the deletion of
 * a Secret that it owns, and notifications from its backend.
 */
function sources(parts: InstanceParts, controller: Controller): (() => void)[] {
  const { caches, backends } = parts.deps
  return [
    caches.instances.on(({ type, object, old }) => {
      if (needsProtection(object, old)) parts.memories.memberChanged(object.metadata.uid)
      if (type === 'DELETED') forget(parts, object)
      else controller.enqueue(objectKey(object))
    }),
    caches.leases.on(({ object }) => {
      const instance = object.status?.binding?.instance.name ?? object.status?.clusterName
      if (instance !== undefined) controller.enqueue(keyOf(object.metadata.namespace, instance))
      for (const naming of caches.instances.byIndex(BY_LEASE, object.metadata.uid))
        controller.enqueue(objectKey(naming))
    }),
    caches.pools.on(({ object, old }) => {
      if (old !== undefined && memberInputs(old) === memberInputs(object)) return
      for (const instance of caches.instances.byIndex(BY_POOL, object.metadata.name)) {
        controller.enqueue(objectKey(instance))
      }
    }),
    caches.secrets.on(({ type, object }) => {
      const owner = object.metadata.ownerReferences?.find(({ kind }) => kind === CLUSTER_INSTANCES.kind)
      if (type !== 'DELETED' || owner === undefined) return
      parts.memories.kubeconfigLost(owner.uid)
      controller.enqueue(keyOf(object.metadata.namespace, owner.name))
    }),
    ...[...backends.values()].map((backend) => backend.subscribe((name) => memberChanged(parts, controller, name))),
  ]
}

/**
 * Returns the parts of a pool that affect its members, for comparison. The rest of a pool's status changes constantly
 * and must not reconcile every member.
 */
const memberInputs = ({ metadata, status }: ClusterPool): string =>
  [
    metadata.generation,
    status?.currentSpecHash,
    status?.currentGates,
    status?.workingSpecHash,
    status?.excusedWorkloads,
  ].join()

/**
 * Reports whether a member that consists of objects on the host cluster has just been leased. Its backend must then be
 * called again to protect those objects.
 */
const needsProtection = ({ status }: ClusterInstance, old: ClusterInstance | undefined): boolean =>
  status?.creationManifest !== undefined && status.phase === InstancePhase.Leased && old?.status?.phase !== status.phase

function memberChanged({ deps, memories }: InstanceParts, controller: Controller, name: string): void {
  for (const instance of deps.caches.instances.byIndex(BY_NAME, name)) {
    memories.memberChanged(instance.metadata.uid)
    controller.enqueue(objectKey(instance))
  }
}

function forget({ deps, memories, setup, notes }: InstanceParts, instance: ClusterInstance): void {
  const uid = instance.metadata.uid
  memories.forget(uid)
  setup.forget(uid)
  deps.probes.delete(uid)
  notes.forget(objectKey(instance))
}
