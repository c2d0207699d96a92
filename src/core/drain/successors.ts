/** A stateful pod has moved only once another pod is Ready with its volume. Until then the next one stays. */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { controllerOf, isDeleting } from '../../api/resource.ts'
import { lastingClaimsOf, podFilter } from './pod.ts'

/** Other controllers, such as Jobs, may never start a successor. */
const RECREATING: ReadonlySet<string | undefined> = new Set(['StatefulSet', 'ReplicaSet'])

/** `namespace/claim` of the volumes that a successor takes over. Empty unless the pod is serving now. */
export function servedClaims(pod: TrimmedPod): readonly string[] {
  const claims = lastingClaimsOf(pod)
  if (claims.length === 0 || !RECREATING.has(controllerOf(pod)?.kind) || !hasReadyCondition(pod) || isDeleting(pod))
    return []
  return claims
}

const podsWithClaims = podFilter((pod) => lastingClaimsOf(pod).length > 0)

/** The moved claims that no Ready pod uses. One whose pod still waits on the drained node has not moved yet. */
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
