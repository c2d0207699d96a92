/** Determines which DaemonSets belong on a node, and whether their pods are Ready there. */

import type { NodeConstraints } from '../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { controllerOf, isDeleting } from '../../api/resource.ts'
import { optsOut } from '../drain/do-not-disrupt.ts'
import type { DaemonSet, PlacementNode, SchedulingFacts } from './model.ts'
import { nodeMatches } from './node-affinity.ts'
import { snapshotOf } from './snapshot.ts'
import { DAEMON_TOLERATIONS, untolerated } from './taints.ts'

const nameOf = ({ metadata }: DaemonSet): string => `${metadata.namespace}/${metadata.name}`

/** Returns true if the DaemonSet controller would create a pod of this template on the node. */
export function daemonRunsOn(template: NodeConstraints, node: PlacementNode): boolean {
  const tolerations = [...(template.tolerations ?? []), ...DAEMON_TOLERATIONS]
  return nodeMatches(template, node) && untolerated(node.spec?.taints, tolerations) === undefined
}

/** Returns the `namespace/name` of the DaemonSets whose pods on Ready nodes are all Ready, and that have at least one such pod. */
export function healthyDaemonSets({ daemonSets, nodes, pods }: SchedulingFacts): string[] {
  // The pods are counted here because a DaemonSet's status includes dead nodes, and a single one would make every
  // DaemonSet look unhealthy.
  const ready = new Set(nodes.filter(hasReadyCondition).map(({ metadata }) => metadata.name))
  const health = new Map<string, boolean>()
  for (const pod of pods) {
    const owner = controllerOf(pod)
    if (owner?.kind !== 'DaemonSet' || !ready.has(pod.spec?.nodeName ?? '') || isDeleting(pod)) continue
    health.set(owner.uid, health.get(owner.uid) !== false && hasReadyCondition(pod))
  }
  return daemonSets
    .filter(({ metadata }) => health.get(metadata.uid))
    .map(nameOf)
    .toSorted()
}

/** Returns those of the named DaemonSets that belong on the node but have no Ready pod there. */
export function missingDaemons(facts: SchedulingFacts, nodeName: string, names: readonly string[]): string[] {
  const host = names.length === 0 ? undefined : snapshotOf(facts).host(nodeName)
  if (host === undefined) return []
  const ready = new Set(
    host.residents.flatMap(({ pod }) => (hasReadyCondition(pod) && !isDeleting(pod) ? controllerOf(pod)?.uid : [])),
  )
  return facts.daemonSets
    .filter((one) => names.includes(nameOf(one)) && !ready.has(one.metadata.uid) && !optsOut(one))
    .filter(({ spec }) => daemonRunsOn(spec?.template?.spec ?? {}, host.node))
    .map(nameOf)
    .toSorted()
}
