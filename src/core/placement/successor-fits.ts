/** Predicts on which nodes the replacement of one pod could run. */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { checkIn, constraintCheck } from './find-place.ts'
import { restartedNode, uncordonedNode } from './future-nodes.ts'
import type { SchedulingFacts } from './model.ts'
import { snapshotOf } from './snapshot.ts'
import { CORDON_TAINT } from './taints.ts'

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
export function isPinnedToItsNode(facts: SchedulingFacts, pod: TrimmedPod): boolean {
  const snapshot = snapshotOf(facts)
  const check = constraintCheck(snapshot, pod)
  return snapshot.hosts.every(
    (host) =>
      !host.exists ||
      host.node.metadata.name === pod.spec?.nodeName ||
      check({ ...host, node: restartedNode(host.node) }) !== undefined,
  )
}
