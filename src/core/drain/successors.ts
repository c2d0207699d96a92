/**
 * Tracks the volumes of evicted pods. If a drain sets `awaitSuccessors`, a stateful pod counts as moved only once
 * another pod is Ready with its volume, and the next stateful pod of its workload or Service is not evicted before then.
 */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { controllerOf, isDeleting } from '../../api/resource.ts'
import { controllerKey, lastingClaimsOf, podFilter } from './pod.ts'
import { servicesOf } from './services.ts'

/** The kinds of controller that are expected to replace an evicted pod. Others, such as Jobs, may never start a replacement. */
const RECREATING: ReadonlySet<string | undefined> = new Set(['StatefulSet', 'ReplicaSet'])

/**
 * Returns the `namespace/name` of the claims that the pod's replacement would take over. The list is empty unless the
 * pod is Ready and not terminating.
 */
export function servedClaims(pod: TrimmedPod): readonly string[] {
  const claims = lastingClaimsOf(pod)
  if (claims.length === 0 || !RECREATING.has(controllerOf(pod)?.kind) || !hasReadyCondition(pod) || isDeleting(pod))
    return []
  return claims
}

const podsWithClaims = podFilter((pod) => lastingClaimsOf(pod).length > 0)

/** Returns the claims in `moved` that no Ready pod uses. A claim whose pod is still waiting for eviction on a draining node is left out. */
export function unservedClaims(
  moved: readonly string[],
  allPods: readonly TrimmedPod[],
  draining: ReadonlySet<string>,
): string[] {
  const isWaiting = (pod: TrimmedPod): boolean => draining.has(pod.spec?.nodeName ?? '') && !isDeleting(pod)
  const settled = new Set(
    podsWithClaims(allPods).flatMap((pod) => (isWaiting(pod) ? lastingClaimsOf(pod) : servedClaims(pod))),
  )
  return moved.filter((claim) => !settled.has(claim))
}

/** Returns keys for the pod's controller and Services. Pods with volumes that share a key move one at a time. */
export const volumeGroupsOf = (pod: TrimmedPod, services: Parameters<typeof servicesOf>[1]): string[] => [
  controllerKey(pod),
  ...servicesOf(pod, services).map(({ metadata }) => metadata.uid),
]

/** Returns those of the unserved claims that hold back these pods. A claim without a pod may belong to any workload. */
export function claimsHolding(
  pods: readonly TrimmedPod[],
  unserved: readonly string[],
  {
    pods: allPods,
    services,
  }: { readonly pods: readonly TrimmedPod[]; readonly services?: Parameters<typeof servicesOf>[1] },
): string[] {
  if (unserved.length === 0) return []
  const own = new Set(podsWithClaims(pods).flatMap((pod) => volumeGroupsOf(pod, services)))
  return unserved.filter((claim) => {
    const user = podsWithClaims(allPods).find((pod) => lastingClaimsOf(pod).includes(claim))
    return user === undefined || volumeGroupsOf(user, services).some((key) => own.has(key))
  })
}
