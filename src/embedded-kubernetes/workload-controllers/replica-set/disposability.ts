/**
 * Orders pods for a scale-down, like ActivePodsWithRanks in Kubernetes. The first criterion in which two pods differ
 * decides. The pod that is deleted first is the one that is unscheduled, is not Running, is not Ready, has the lower
 * deletion cost, shares its node with more replicas, has been Ready for less time, or is newer.
 */
import type { Pod } from '../../../api/builtin/pod.ts'
import { isReady, readySince } from '../objects/pods.ts'

type Rank = (pod: Pod) => number

const COST = 'controller.kubernetes.io/pod-deletion-cost'

export function byDisposability(active: readonly Pod[]): (a: Pod, b: Pod) => number {
  const onNode = new Map<string, number>()
  for (const { spec } of active) onNode.set(spec.nodeName ?? '', (onNode.get(spec.nodeName ?? '') ?? 0) + 1)
  const ranks: Rank[] = [
    ({ spec }) => (spec.nodeName === undefined ? 0 : 1),
    ({ status }) => (status?.phase === 'Running' ? 1 : 0),
    (pod) => (isReady(pod) ? 1 : 0),
    ({ metadata }) => Number(metadata.annotations?.[COST] ?? 0) || 0,
    ({ spec }) => -(onNode.get(spec.nodeName ?? '') ?? 0),
    (pod) => -(readySince(pod) ?? 0),
    ({ metadata }) => -Date.parse(metadata.creationTimestamp ?? ''),
  ]
  return (a, b) => {
    for (const rank of ranks) {
      const order = rank(a) - rank(b)
      if (order !== 0 && !Number.isNaN(order)) return order
    }
    return a.metadata.name < b.metadata.name ? -1 : 1
  }
}
