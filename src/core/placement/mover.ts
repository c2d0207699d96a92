/** Describes a pod while its move is simulated, and reports where it ends up. */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { someOf } from '../../base/some-of.ts'
import { controllerKey, podName } from '../drain/pod.ts'
import type { Judgement, NoPlaceholder, PodPlacement, Preemption } from './model.ts'
import type { Host, Resident } from './snapshot.ts'

export interface Mover {
  readonly resident: Resident
  readonly from: Host
  judgement: Judgement
  preemption?: Preemption
  placeholders?: TrimmedPod[]
  needsRoom?: boolean
  noPlaceholder?: NoPlaceholder | undefined
}

export function placementOf({
  resident: { pod },
  from,
  judgement,
  preemption,
  placeholders,
  needsRoom,
  noPlaceholder,
}: Mover): PodPlacement {
  const identity = {
    ...(noPlaceholder && { noPlaceholder }),
    pod: podName(pod),
    controllerUid: controllerKey(pod),
    from: from.node.metadata.name,
    ...(placeholders?.length && { placeholders }),
  }
  if (needsRoom) return { ...identity, verdict: 'Fits', reason: 'room is made for it first', needsRoom: pod }
  if (!preemption?.victims.length) return { ...identity, ...judgement }
  return {
    ...identity,
    verdict: 'Unknown',
    reason: `it fits only if the scheduler preempts ${someOf(preemption.victims.map(podName))}`,
    preemption,
  }
}

/** Returns a message that names the pods that do not fit and the reason for the first, or undefined if there are none. */
export function describeUnplaced(placements: readonly PodPlacement[]): string | undefined {
  const unplaced = placements.filter(({ verdict }) => verdict === 'DoesNotFit')
  const [first] = unplaced
  if (first === undefined) return undefined
  const nodes = someOf([...new Set(unplaced.map(({ from }) => from))])
  const whose = unplaced.some(({ reason }) => reason !== first.reason) ? `${first.pod}: ` : ''
  return `${someOf(unplaced.map(({ pod }) => pod))} of ${nodes} would have no place (${whose}${first.reason})`
}
