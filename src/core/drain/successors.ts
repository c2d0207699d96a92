/** A stateful pod has moved only once another pod is Ready with its volume. Until then the next one stays. */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { controllerOf, isDeleting } from '../../api/resource.ts'
import type { DrainObserved } from './model.ts'
import { lastingClaimsOf } from './pod.ts'

/** Other controllers, such as Jobs, may never start a successor. */
const RECREATING: ReadonlySet<string | undefined> = new Set(['StatefulSet', 'ReplicaSet'])

/** `namespace/claim` of the volumes that a successor takes over. Empty unless the pod is serving now. */
export function servedClaims(pod: TrimmedPod): readonly string[] {
  const claims = lastingClaimsOf(pod)
  if (claims.length === 0 || !RECREATING.has(controllerOf(pod)?.kind) || !hasReadyCondition(pod) || isDeleting(pod))
    return []
  return claims
}

/** `pods` were observed before the pass, and `memory` holds the responses to its evictions. */
export function evictedClaims({ pods, memory, policy }: Pick<DrainObserved, 'pods' | 'memory' | 'policy'>): string[] {
  if (!policy.awaitSuccessors) return []
  return pods.filter(({ metadata }) => memory.get(metadata.uid)?.last.answer === 'Accepted').flatMap(servedClaims)
}

export function unservedClaims(evicted: readonly string[], allPods: readonly TrimmedPod[]): string[] {
  const served = new Set(allPods.flatMap(servedClaims))
  return evicted.filter((claim) => !served.has(claim))
}
