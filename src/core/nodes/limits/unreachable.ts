/**
 * Handles nodes that Kobe cannot reach. Their pods may still run, and deleting such a Node makes a StatefulSet start a
 * second copy of its pod. So the node does not count as empty unless something ends its machine.
 */

import { findCondition } from '../../../api/builtin/common.ts'
import { isFinished } from '../../../api/builtin/pod.ts'
import { isDeleting } from '../../../api/resource.ts'
import { someOf } from '../../../base/some-of.ts'
import { occupiesNode } from '../../drain/filters.ts'
import { belongsToNode, podName } from '../../drain/pod.ts'
import { snapshotOf } from '../../placement/snapshot.ts'
import type { ClusterNode } from '../model.ts'
import { isDue } from '../state/command.ts'
import type { RunFacts } from '../state/run-facts.ts'

export const isUnreachable = ({ node }: ClusterNode): boolean =>
  node?.ready === false && findCondition(node.conditions, 'Ready')?.status !== 'False'

/** Returns the `namespace/name` of the node's pods that a drain would move. Terminating pods count, because no kubelet has confirmed their end. */
export function podsLeftOn({ observed: { scheduling } }: RunFacts, { name }: ClusterNode): string[] {
  const pods = (scheduling && snapshotOf(scheduling).host(name))?.residents.map(({ pod }) => pod) ?? []
  return pods
    .filter((pod) => occupiesNode(pod) || (isDeleting(pod) && !belongsToNode(pod) && !isFinished(pod)))
    .map(podName)
}

function describeState(member: ClusterNode): string {
  const since = findCondition(member.node?.conditions, 'Ready')?.lastTransitionTime
  return `has been ${isUnreachable(member) ? 'unreachable' : 'NotReady'}${since ? ` since ${since}` : ''}`
}

/** Returns why a node that is down must not be called empty, as a sentence about "it", or undefined if it may. */
export function whyNotEmptied(facts: RunFacts, member: ClusterNode): string | undefined {
  const { fate, endedBy } = facts.profile
  if (fate === 'Returns' || endedBy !== 'Nobody' || member.node?.ready !== false || !isDue(member)) return undefined
  const pods = podsLeftOn(facts, member)
  const advice = `switch its machine off first, and then delete its Node or resume with --assume-done ${member.name}`
  return pods.length === 0
    ? undefined
    : `it ${describeState(member)}, so ${someOf(pods)} may still run there: ${advice}`
}

/**
 * Returns why the run goes on without a node that it cannot empty, if so. A NotReady node whose kubelet still reports
 * gets its turn first, because that kubelet can stop its pods.
 */
export const whyGivenUp = (facts: RunFacts, member: ClusterNode): string | undefined =>
  isUnreachable(member) || facts.skipped.has(member.name) ? whyNotEmptied(facts, member) : undefined

/**
 * Returns a warning for a node that goes down although its kubelet has not confirmed that its evicted pods have stopped.
 * A drain does not wait for that on a node that is NotReady, because the restart may be what repairs the node.
 */
export function describeUnconfirmedPods(facts: RunFacts, member: ClusterNode): string | undefined {
  if (member.node?.ready !== false || member.machine?.state === 'Stopped') return undefined
  const pods = podsLeftOn(facts, member)
  return pods.length === 0
    ? undefined
    : `${member.name} ${describeState(member)}, so Kobe goes on although ${someOf(pods)} may still run there`
}

/**
 * Returns why a drain does not end if its node is down, or undefined if it is up. This replaces the drain's own message,
 * which would blame the budgets that the node's unready pods use up.
 */
export function describeIfDown(facts: RunFacts, member: ClusterNode): string | undefined {
  if (member.node?.ready !== false) return undefined
  const way = facts.profile.changesVersion
    ? 'bring it back'
    : `bring it back, or once its machine is off, ${facts.profile.words.withoutDeadNode}`
  const pods = someOf(podsLeftOn(facts, member))
  return `${member.name} ${describeState(member)}, which holds the drain${pods && ` of ${pods}`}: ${way}`
}
