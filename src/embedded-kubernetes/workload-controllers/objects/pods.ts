/** Pod helpers shared by the controllers. */

import { findCondition as conditionOf } from '../../../api/builtin/common.ts'
import { isFinished, type Pod, type PodTemplate } from '../../../api/builtin/pod.ts'
import { hasReadyCondition as isReady } from '../../../api/node-facts.ts'
import {
  apiVersionOf,
  controllerOf as controllerRef,
  type Draft,
  isDeleting,
  type KubeObject,
  type OwnerReference,
  type ResourceType,
} from '../../../api/resource.ts'
import { parseTimestamp } from '../../../api/timestamp.ts'
import { earliest } from '../../../base/earliest.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'

export { conditionOf, controllerRef, isFinished, isReady }

/** Reports whether the pod counts towards its controller's replicas, which it does unless it is finished or being deleted. */
export function isActive(pod: Pod): boolean {
  return !isDeleting(pod) && !isFinished(pod)
}

export const isTerminating = (pod: Pod): boolean => isDeleting(pod) && !isFinished(pod)

/** Returns the time at which the pod became Ready, in epoch milliseconds, or undefined if it is not Ready. */
export function readySince({ status }: Pod): number | undefined {
  const condition = conditionOf(status?.conditions, 'Ready')
  if (condition?.status !== 'True') return undefined
  return parseTimestamp(condition.lastTransitionTime) ?? 0
}

/**
 * Returns the milliseconds until a Ready pod counts as available. The result is 0 if it already does, and undefined if
 * the pod is not Ready.
 */
export function availableInMs(pod: Pod, minReadySeconds: number, now: number): number | undefined {
  const since = readySince(pod)
  if (since === undefined) return undefined
  return minReadySeconds === 0 ? 0 : Math.max(0, since + minReadySeconds * 1000 - now)
}

export interface Readiness {
  readonly ready: number
  readonly available: number
  /** The milliseconds until the next Ready pod becomes available, or undefined if none is waiting for `minReadySeconds`. */
  readonly nextInMs: number | undefined
}

export function readinessOf(pods: readonly Pod[], minReadySeconds: number, now: number): Readiness {
  const waits = pods.map((pod) => availableInMs(pod, minReadySeconds, now)).filter((wait) => wait !== undefined)
  const later = waits.filter((wait) => wait > 0)
  return {
    ready: waits.length,
    available: waits.length - later.length,
    nextInMs: earliest(...later),
  }
}

/** Returns an owner reference that names the given object as the controller. */
export function ownerReferenceTo(type: ResourceType, { metadata }: KubeObject): OwnerReference {
  const { name, uid } = metadata
  return { apiVersion: apiVersionOf(type), kind: type.kind, name, uid, controller: true, blockOwnerDeletion: true }
}

interface PodFromTemplate {
  readonly template: PodTemplate
  readonly owner: OwnerReference
  readonly namespace: string | undefined
  /** The pod's name. Set exactly one of `name` and `generateName`. */
  readonly name?: string
  readonly generateName?: string
  readonly labels?: Readonly<Record<string, string>>
  readonly annotations?: Readonly<Record<string, string>>
  readonly spec?: Partial<Pod['spec']>
}

/** Builds a pod from a workload's pod template. */
export function podFromTemplate(input: PodFromTemplate): Draft<Pod> {
  const { template, owner, namespace, name, generateName } = input
  return {
    metadata: omitUndefined({
      namespace,
      name,
      generateName,
      labels: { ...template.metadata?.labels, ...input.labels },
      annotations: { ...template.metadata?.annotations, ...input.annotations },
      finalizers: template.metadata?.finalizers?.slice(),
      ownerReferences: [owner],
    }),
    spec: { ...template.spec, ...input.spec },
  }
}
