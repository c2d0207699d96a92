/** Says whether an operation asks an autoscaler for room before it evicts, and for which pods it can. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { ZONE_LABEL } from '../../../api/node-facts.ts'
import { memoize } from '../../../base/memoize.ts'
import { mayRunOnNewNode, type PoolLabels } from '../../placement/placeholder-place.ts'
import type { ClusterNode, NodesObserved } from '../model.ts'
import type { Placeholder, RoomFacts } from '../room-facts.ts'
import { isNotChosen } from './command.ts'
import { overridesOf } from './overrides.ts'
import { fits, isForced, type RunFacts } from './run-facts.ts'
import { letsPodsWait } from './surge.ts'

/**
 * Returns true if the operation creates placeholders. A rotation adds machines itself. A forced drain would use up its
 * time in the wait for room, and then delete pods that it never tried to evict.
 */
export const makesRoom = (facts: RunFacts): boolean =>
  facts.spec.drain.makeRoom !== undefined && !facts.profile.launchesMachines && !isForced(facts)

/**
 * Returns true if pods are evicted to wake an autoscaler, and the drain waits for the node that it adds. Where a pod
 * can wait for its own node instead, the drain does that only until an autoscaler has once failed to answer.
 */
export const awaitsAutoscaler = (facts: RunFacts): boolean =>
  overridesOf(facts.observed).allowNoRoom === true &&
  facts.requires.readyPods &&
  !isForced(facts) &&
  (letsPodsWait(facts) ? !facts.lock.noNodeCame : facts.requires.room)

/** Returns true if evicted pods have nowhere to go but to the nodes that an autoscaler adds, so that the run waits for those. */
export const waitsForNewNodes = (facts: RunFacts): boolean => awaitsAutoscaler(facts) && !letsPodsWait(facts)

export function oldPoolLabels({ observed }: RunFacts): PoolLabels {
  const { matchLabels = {}, zones } = observed.capabilities.oldPool ?? {}
  const labels = Object.entries(matchLabels).map(([key, value]) => [key, [value]])
  return { ...Object.fromEntries(labels), ...(zones && { [ZONE_LABEL]: zones }) }
}

/** Returns true for a worker that has joined the pool which is being retired, so that a pod would gain nothing by moving there. */
export function isInOldPool({ capabilities: { oldPool } }: NodesObserved, member: ClusterNode): boolean {
  return oldPool?.matchLabels !== undefined && member.type === 'worker' && isNotChosen(member) && fits(oldPool, member)
}

/** Returns true if an autoscaler could add a node for the pod. It adds no control nodes, and none to which a pod is pinned. */
export function mayGetNewNode(facts: RunFacts, pod: TrimmedPod): boolean {
  const { scheduling } = facts.observed
  const { type = 'worker' } = facts.byName.get(pod.spec?.nodeName ?? '') ?? {}
  return type === 'worker' && scheduling !== undefined && mayRunOnNewNode(scheduling, pod, oldPoolLabels(facts))
}

/** Returns the placeholders that have a Job and wait for a node, by the UID of the pod that each is for. */
export const unboundPlaceholders = ({ placeholders }: RoomFacts): [string, Placeholder][] =>
  [...(placeholders ?? [])].filter(([, { job, pod }]) => job !== undefined && !pod?.spec?.nodeName)

/** Returns the names of the nodes whose pods have placeholders. */
export const nodesWithRoomMade = memoize(({ placeholders, scheduling }: NodesObserved): ReadonlySet<string> => {
  const pods = placeholders?.size ? (scheduling?.pods ?? []) : []
  return new Set(pods.flatMap(({ metadata, spec }) => (placeholders?.get(metadata.uid)?.job && spec?.nodeName) || []))
})
