/**
 * Recognizes the pods that Kueue has admitted. Kueue writes the labels of a flavor into a pod's `nodeSelector`, and with
 * topology-aware scheduling even the name of a node. The pod's template has neither, and Kueue chooses anew for its successor.
 */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { HOSTNAME_LABEL } from './node-affinity.ts'

export const isPlacedByKueue = ({ metadata: { labels = {} } }: TrimmedPod): boolean =>
  labels['kueue.x-k8s.io/managed'] === 'true' || labels['kueue.x-k8s.io/podset'] !== undefined

/** Returns the pod as its successor will probably be: of the same flavor, but not tied to the node that the pod has now. */
export function withoutChosenNode(pod: TrimmedPod): TrimmedPod {
  if (!pod.spec?.nodeName || !isPlacedByKueue(pod)) return pod
  const { [HOSTNAME_LABEL]: _chosen, ...nodeSelector } = pod.spec.nodeSelector ?? {}
  return { ...pod, spec: { ...pod.spec, nodeSelector } }
}
