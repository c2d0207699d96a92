/** Which DaemonSets belong on a node, and whether their pods are Ready there. */

import type { NodeConstraints } from '../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { controllerOf, isDeleting } from '../../api/resource.ts'
import { optsOut } from '../drain/do-not-disrupt.ts'
import type { DaemonSet, PlacementNode, SchedulingFacts } from './model.ts'
import { nodeMatches } from './node-affinity.ts'
import { snapshotOf } from './snapshot.ts'
import { DAEMON_TOLERATIONS, untolerated } from './taints.ts'

const nameOf = ({ metadata }: DaemonSet): string => `${metadata.namespace}/${metadata.name}`

/** Whether the DaemonSet controller creates a pod of this template for the node. */
export function daemonRunsOn(template: NodeConstraints, node: PlacementNode): boolean {
  const tolerations = [...(template.tolerations ?? []), ...DAEMON_TOLERATIONS]
  return nodeMatches(template, node) && untolerated(node.spec?.taints, tolerations) === undefined
}

/** `namespace/name` of the DaemonSets that have a Ready pod on every Ready node where they have a pod, and on at least one. */
export function healthyDaemonSets({ daemonSets, nodes, pods }: SchedulingFacts): string[] {
  // The counts in their status include dead nodes, and one of those would make every DaemonSet look unhealthy.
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

/** Those of the named DaemonSets that belong on the node and have no Ready pod there. */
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
