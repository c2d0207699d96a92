/** Finds the workloads under a kind of controller that Kobe does not know, such as a custom resource. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { controllerOf, isDeleting, type OwnerReference } from '../../../api/resource.ts'
import { belongsToNode, podFilter } from '../../drain/pod.ts'
import { servicesOf } from '../../drain/services.ts'
import type { SchedulingFacts } from '../../placement/model.ts'

export type OwnerKind = Pick<OwnerReference, 'apiVersion' | 'kind'>

export const kindKey = ({ apiVersion, kind }: OwnerKind): string => `${apiVersion}/${kind}`

export function hasOtherOwner(pod: TrimmedPod): boolean {
  const { apiVersion = 'apps/v1', kind } = controllerOf(pod) ?? {}
  const isOther = apiVersion === 'v1' ? kind === 'ReplicationController' : !/^(apps|batch)\//.test(apiVersion)
  return isOther && !belongsToNode(pod)
}

export const podsOfOtherOwners = podFilter(hasOtherOwner)

const isLongRunning = (pod: TrimmedPod): boolean =>
  hasOtherOwner(pod) && (pod.spec?.restartPolicy ?? 'Always') === 'Always'

/**
 * Returns true if the pod is long-running, is selected by a Service, and has an unknown kind of controller, such as a
 * database operator. This leaves out pods such as CI runners.
 */
export const servesForOtherOwner = (pod: TrimmedPod, services: SchedulingFacts['services']): boolean =>
  isLongRunning(pod) && servicesOf(pod, services).length > 0

/** Returns a pod that makes these pods of one controller a workload: one that serves, or one of several long-running replicas. */
export function sampleOfWorkload(
  pods: readonly TrimmedPod[],
  services: SchedulingFacts['services'],
): TrimmedPod | undefined {
  const replicas = pods.filter((pod) => isLongRunning(pod) && !isDeleting(pod))
  return replicas.length > 1 ? replicas[0] : pods.find((pod) => servesForOtherOwner(pod, services))
}

export const servingKinds = (pods: readonly TrimmedPod[], services: SchedulingFacts['services']): OwnerKind[] =>
  podsOfOtherOwners(pods)
    .filter((pod) => servesForOtherOwner(pod, services))
    .flatMap((pod) => controllerOf(pod) ?? [])
