/** Keeps serving pods on draining nodes until the nodes that were already changed have shown that they can run pods. */

import type { TrimmedPod } from '../../../../api/builtin/pod.ts'
import { belongsToNode } from '../../../drain/pod.ts'
import type { Problem } from '../../state/problem.ts'
import { isForced, type RunFacts } from '../../state/run-facts.ts'
import { isEndpoint, podsOn } from '../workloads.ts'
import { failingOnTargets } from './moved-pods.ts'
import { nodesAwaitingProof, proofProblem } from './proof.ts'
import { serviceSoakProblem } from './service-soak.ts'

/**
 * Returns the pods that must stay because moved pods fail on changed nodes, or have not been Ready there for the soak
 * time. A forced drain does not wait for the soak, because at its deadline it would delete pods that it never tried to
 * evict.
 */
export function keptForProof(facts: RunFacts): { readonly pod: TrimmedPod; readonly problem: Problem }[] {
  const unproven = isForced(facts) ? undefined : (serviceSoakProblem(facts, 'Trial') ?? proofProblem(facts))
  const problem = failingOnTargets(facts) ?? unproven
  if (problem === undefined) return []
  return nodesAwaitingProof(facts)
    .flatMap(({ name }) => podsOn(facts, name))
    .filter((pod) => isEndpoint(pod) && !belongsToNode(pod))
    .map((pod) => ({ pod, problem }))
}
