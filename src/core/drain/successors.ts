/**
 * Tracks the volumes of evicted pods. If a drain sets `awaitSuccessors`, a stateful pod counts as moved only once
 * another pod is Ready with its volume, and the next stateful pod is not evicted before then.
 */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { controllerOf, isDeleting } from '../../api/resource.ts'
import { lastingClaimsOf, podFilter } from './pod.ts'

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
