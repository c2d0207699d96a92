/** The controllers of ReplicaSets and of ReplicationControllers. The two kinds differ mainly in the form of their selector. */

import type { ReplicaSet, ReplicationController } from '../../../api/builtin/apps.ts'
import type { LabelSelector } from '../../../base/label-selector.ts'
import type { Informer } from '../../../kube/cache/informer.ts'
import { BY_CONTROLLER } from '../engine/caches.ts'
import type { ManagerDeps } from '../engine/deps.ts'
import { createPlannedController, type ManagedController } from '../engine/planned-controller.ts'
import { planReplicaSet } from './plan-replica-set.ts'

export function createReplicaSetController(deps: ManagerDeps): ManagedController {
  return keepReplicas(deps, deps.caches.replicaSets, 'replicaset-controller', ({ spec }) => spec.selector)
}

export function createReplicationManager(deps: ManagerDeps): ManagedController {
  return keepReplicas(deps, deps.caches.replicationControllers, 'replication-controller', ({ spec }) => ({
    matchLabels: { ...(spec.selector ?? spec.template.metadata?.labels) },
  }))
}

function keepReplicas<T extends ReplicaSet | ReplicationController>(
  deps: ManagerDeps,
  subjects: Informer<T>,
  component: string,
  selectorOf: (subject: T) => LabelSelector,
): ManagedController {
  const { pods } = deps.caches
  const { type } = subjects
  return createPlannedController(deps, {
    name: type.kind.toLowerCase(),
    component,
    subjects,
    observe: (replicaSet) => ({ type, replicaSet, pods: pods.byIndex(BY_CONTROLLER, replicaSet.metadata.uid) }),
    plan: planReplicaSet,
    createsOrDeletes: { Pod: pods },
    adopts: { caches: [pods], claim: (subject) => ({ selector: selectorOf(subject) }) },
  })
}
