/** The pods whose readiness an action relies on. No API server checks that for Kobe, so its view of them has to be recent. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { setsOf } from './pod-sets.ts'
import { soakingPod } from './proof.ts'
import { leavingWorkloads } from './workloads.ts'

/** `evicted` are the UIDs of the pods that are about to be evicted. A budget that guards a set leaves nothing to rely on. */
export function podsReliedOn(facts: RunFacts, evicted: ReadonlySet<string>): TrimmedPod[] {
  const isEvicted = ({ metadata }: TrimmedPod): boolean => evicted.has(metadata.uid)
  const going = evicted.size === 0 ? [] : leavingWorkloads(facts).flatMap(({ pods }) => pods.filter(isEvicted))
  const staying = [...new Set(going.flatMap((pod) => setsOf(facts, pod)))].flatMap(({ ready, mustStay, floor }) =>
    ready.filter((pod) => !isEvicted(pod)).slice(0, Math.max(mustStay, floor?.count ?? 0)),
  )
  return [...new Set(staying.concat(soakingPod(facts) ?? []))]
}
