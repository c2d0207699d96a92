/** The shape of a filter. As in the scheduler, it first looks at the pod and the cluster once, and then at each node. */
import type { TrimmedPod } from '../../api/builtin/pod.ts'
import type { Host, Snapshot } from './snapshot.ts'

/** Why the pod cannot run on the node, in the scheduler's words; undefined if it can. */
export type NodeCheck = (host: Host) => readonly string[] | undefined

/** Returns undefined if the filter does not concern the pod. */
export type Filter = (pod: TrimmedPod, snapshot: Snapshot) => NodeCheck | undefined

export function rejectUnless(passes: (host: Host) => boolean, reason: string): NodeCheck {
  const reasons = [reason]
  return (host) => (passes(host) ? undefined : reasons)
}
