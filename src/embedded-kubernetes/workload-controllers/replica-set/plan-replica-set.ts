/** Plans a ReplicaSet or a ReplicationController: keeps exactly the desired number of active pods [k8s replica set controller]. */

import { REPLICA_SETS, type ReplicaSet, type ReplicationController } from '../../../api/builtin/apps.ts'
import type { CoreCondition } from '../../../api/builtin/common.ts'
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import { isDeleting, type ResourceType } from '../../../api/resource.ts'
import { labelsMatch } from '../../../base/label-selector.ts'
import type { Action, Note, Plan } from '../engine/plan.ts'
import { CREATE_BURST } from '../engine/pod-limit.ts'
import { REPLICA_FAILURE, withCondition } from '../objects/conditions.ts'
import {
  conditionOf,
  isActive,
  isTerminating,
  ownerReferenceTo,
  podFromTemplate,
  readinessOf,
} from '../objects/pods.ts'
import { byDisposability } from './disposability.ts'

export interface ObservedReplicaSet {
  /** The type of `replicaSet`, which may also be ReplicationController. The default is ReplicaSet. */
  readonly type?: ResourceType
  readonly replicaSet: ReplicaSet | ReplicationController
  /** The pods that the ReplicaSet controls. */
  readonly pods: readonly Pod[]
}

export function planReplicaSet(
  { type = REPLICA_SETS, replicaSet, pods }: ObservedReplicaSet,
  now: number,
): Plan<'Pod'> {
  const active = pods.filter(isActive)
  const missing = (replicaSet.spec.replicas ?? 1) - active.length
  const { actions, notes } = isDeleting(replicaSet)
    ? { actions: [], notes: [] }
    : missing >= 0
      ? addPods(type, replicaSet, Math.min(missing, CREATE_BURST))
      : removePods(active, -missing)
  const readiness = readinessOf(active, replicaSet.spec.minReadySeconds ?? 0, now)
  const { conditions, ...oldStatus } = replicaSet.status ?? {}
  const others = conditions?.filter(({ type }) => type !== REPLICA_FAILURE) ?? []
  const status = {
    ...oldStatus,
    ...(others.length > 0 && { conditions: others }),
    observedGeneration: replicaSet.metadata.generation ?? 0,
    replicas: active.length,
    fullyLabeledReplicas: active.filter((pod) => hasAllLabels(replicaSet, pod)).length,
    readyReplicas: readiness.ready,
    availableReplicas: readiness.available,
    ...(type.kind === REPLICA_SETS.kind && { terminatingReplicas: pods.filter(isTerminating).length }),
  }
  return {
    actions,
    notes,
    status,
    statusIfRefused: (message) => ({ ...status, conditions: withFailure(conditions, message, now) }),
    requeueAfterMs: readiness.nextInMs,
  }
}

/**
 * Adds the condition ReplicaFailure, unless it is already set. Its first message is kept, because each refusal names a
 * different pod. A new message would change the status, which would trigger another attempt at once.
 */
function withFailure(
  conditions: readonly CoreCondition[] | undefined,
  message: string,
  now: number,
): readonly CoreCondition[] | undefined {
  if (conditionOf(conditions, REPLICA_FAILURE) !== undefined) return conditions
  return withCondition(conditions, { type: REPLICA_FAILURE, status: 'True', reason: 'FailedCreate', message }, now)
}

function hasAllLabels({ spec }: ReplicaSet | ReplicationController, pod: Pod): boolean {
  return labelsMatch(spec.template.metadata?.labels, pod.metadata.labels)
}

function addPods(
  type: ResourceType,
  replicaSet: ReplicaSet | ReplicationController,
  count: number,
): { actions: Action<'Pod'>[]; notes: Note[] } {
  const { name, namespace } = replicaSet.metadata
  const owner = ownerReferenceTo(type, replicaSet)
  const { template } = replicaSet.spec
  const object = podFromTemplate({ template, owner, namespace, generateName: `${name}-` })
  const actions: Action<'Pod'>[] = Array.from({ length: count }, () => ({ kind: 'Create', type: PODS, object }))
  const message = `Created ${count} ${count === 1 ? 'pod' : 'pods'}`
  return { actions, notes: count === 0 ? [] : [{ type: 'Normal', reason: 'SuccessfulCreate', message }] }
}

function removePods(active: readonly Pod[], count: number): { actions: Action<'Pod'>[]; notes: Note[] } {
  const going = active.toSorted(byDisposability(active)).slice(0, count)
  return {
    actions: going.map((object) => ({ kind: 'Delete', type: PODS, object })),
    notes: going.map(({ metadata }) => ({
      type: 'Normal',
      reason: 'SuccessfulDelete',
      message: `Deleted pod: ${metadata.name}`,
    })),
  }
}
