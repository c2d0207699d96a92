/** Pods that serve under a controller that Kobe does not know. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { controllerOf, type OwnerReference } from '../../../api/resource.ts'
import { belongsToNode } from '../../drain/pod.ts'
import { servicesOf } from '../../drain/services.ts'
import type { SchedulingFacts } from '../../placement/model.ts'

export type OwnerKind = Pick<OwnerReference, 'apiVersion' | 'kind'>

export const kindKey = ({ apiVersion, kind }: OwnerKind): string => `${apiVersion}/${kind}`

/** Whether the pod serves, under a controller such as the operator of a database. CI runners serve nothing. */
export function servesForOtherOwner(pod: TrimmedPod, services: SchedulingFacts['services']): boolean {
  const { apiVersion = 'apps/v1', kind } = controllerOf(pod) ?? {}
  const isOther = apiVersion === 'v1' ? kind === 'ReplicationController' : !/^(apps|batch)\//.test(apiVersion)
  const restarts = (pod.spec?.restartPolicy ?? 'Always') === 'Always'
  return isOther && restarts && !belongsToNode(pod) && servicesOf(pod, services).length > 0
}

export const servingKinds = (pods: readonly TrimmedPod[], services: SchedulingFacts['services']): OwnerKind[] =>
  pods.filter((pod) => servesForOtherOwner(pod, services)).flatMap((pod) => controllerOf(pod) ?? [])
