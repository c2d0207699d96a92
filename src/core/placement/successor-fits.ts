/** Predicts on which nodes the replacement of one pod could run. */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { checkIn, constraintCheck } from './find-place.ts'
import { restartedNode, uncordonedNode } from './future-nodes.ts'
import type { PlacementNode, SchedulingFacts } from './model.ts'
import { HOSTNAME_LABEL } from './node-affinity.ts'
import { snapshotOf } from './snapshot.ts'
import { CORDON_TAINT } from './taints.ts'
import { hardSpreadOf } from './topology-spread.ts'

/** Returns true if the pod's replacement would fit on one of these nodes once the pod itself is gone. Preemption is not considered. */
export function successorFits(facts: SchedulingFacts, pod: TrimmedPod, nodes: Iterable<string>): boolean {
  const snapshot = snapshotOf(facts)
  return snapshot.trial(() => {
    snapshot.removePod(pod)
    snapshot.freeRoomOf(pod)
    const hosts = [...nodes]
      .flatMap((name) => snapshot.host(name) ?? [])
      .filter(({ node }) => !node.spec?.unschedulable)
    // The unschedulable taint stays for a moment after a node is uncordoned, so it is removed here.
    for (const { node } of hosts)
      if (node.spec?.taints?.some(({ key }) => key === CORDON_TAINT.key)) snapshot.setNode(uncordonedNode(node))
    const check = checkIn(snapshot, pod, { closed: new Map(), preferred: [], before: 0 })
    return hosts.some((host) => check(host) === undefined)
  })
}

/**
 * Returns true if selectors, taints or volumes keep the pod off all other nodes. A node that is only full, cordoned or
 * down counts as an alternative.
 */
export const isPinnedToItsNode = (facts: SchedulingFacts, pod: TrimmedPod): boolean =>
  !hasAlternative(facts, pod, ({ metadata }) => metadata.name !== pod.spec?.nodeName)

/**
 * Returns true if the pod's replacement will probably have to wait for one of these nodes: it is pinned to them, or
 * they are the only nodes in its domain of a topology spread constraint. The answer does not depend on other pods, so
 * it stays the same while they move.
 */
export function isConfinedTo(facts: SchedulingFacts, pod: TrimmedPod, nodes: { has(name: string): boolean }): boolean {
  const own = snapshotOf(facts).host(pod.spec?.nodeName ?? '')?.node.metadata.labels
  // Every node is the only one with its hostname, so that key would confine all of the workload's pods alike.
  const keys = hardSpreadOf(pod).flatMap(({ topologyKey }) => (topologyKey === HOSTNAME_LABEL ? [] : topologyKey))
  return !hasAlternative(
    facts,
    pod,
    ({ metadata }) => !nodes.has(metadata.name) && keys.every((key) => metadata.labels?.[key] === own?.[key]),
  )
}

function hasAlternative(facts: SchedulingFacts, pod: TrimmedPod, counts: (node: PlacementNode) => boolean): boolean {
  const snapshot = snapshotOf(facts)
  const check = constraintCheck(snapshot, pod)
  return snapshot.hosts.some(
    (host) => host.exists && counts(host.node) && check({ ...host, node: restartedNode(host.node) }) === undefined,
  )
}
