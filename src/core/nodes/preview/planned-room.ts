/** Tells in a dry-run plan how much room the operation will ask an autoscaler for. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { plural } from '../../../base/plural.ts'
import { someOf } from '../../../base/some-of.ts'
import type { NoPlaceholder } from '../../placement/model.ts'
import { isTiedToZones } from '../../placement/placeholder-place.ts'
import { requestsOf } from '../../placement/requests.ts'
import type { Note } from '../../plan.ts'
import { windowSize } from '../run/make-room.ts'
import { makesRoom, oldPoolLabels } from '../state/make-room.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { note } from '../state/step.ts'
import type { DrainedTogether } from './foreseen-gaps.ts'

const GIB = 2 ** 30

function describeSize(pods: readonly TrimmedPod[]): string {
  const total = (resource: string): number => pods.reduce((sum, pod) => sum + (requestsOf(pod).get(resource) ?? 0), 0)
  const gibibytes = Math.ceil((total('memory') / GIB) * 10) / 10
  return `${total('cpu') / 1000} CPU${gibibytes === 0 ? '' : ` and ${gibibytes} GiB of memory`}`
}

export function roomNotes(facts: RunFacts, batches: readonly DrainedTogether[]): Note[] {
  if (facts.spec.drain.makeRoom === undefined || facts.profile.launchesMachines || batches.length === 0) return []
  if (!makesRoom(facts))
    return [note(NodeReason.NoRoom, 'no room is made, because the drain is forced after its timeout', 'Warning')]
  const pods = [...new Set(batches.flatMap(({ placements }) => placements.flatMap(({ needsRoom }) => needsRoom ?? [])))]
  const size = windowSize(facts, Math.max(...batches.map(({ members }) => members.length)))
  const message = `Kobe will ask the autoscaler for room for ${plural(pods.length, 'pod')}, with ${describeSize(pods)}, for ${plural(size, 'node')} at a time`
  return [
    ...(pods.length === 0 ? [] : [note(NodeReason.RoomPending, message)]),
    ...zoneNotes(facts, pods),
    ...withoutPlaceholders(batches),
  ]
}

/** The cluster autoscaler takes one node as the template of a whole group, so it overlooks the group's other zones. */
function zoneNotes(facts: RunFacts, pods: readonly TrimmedPod[]): Note[] {
  const { scheduling } = facts.observed
  const tied = pods.filter((pod) => scheduling !== undefined && isTiedToZones(scheduling, pod, oldPoolLabels(facts)))
  if (tied.length === 0) return []
  const names = someOf(tied.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`))
  const message = `the room for ${names} must be in certain zones; the cluster autoscaler may add no node there if a node group spans several zones, and the drain then waits until its timeout`
  return [note(NodeReason.RoomPending, message)]
}

const WHY_NONE: Readonly<Record<NoPlaceholder, string>> = {
  Claim: 'a placeholder cannot have a resource claim',
  NoNewNode: 'a node that an autoscaler adds would be of no use',
  Preempts: 'a placeholder could preempt other pods',
}

function withoutPlaceholders(batches: readonly DrainedTogether[]): Note[] {
  const byCause = Map.groupBy(
    batches.flatMap(({ placements }) => placements),
    ({ noPlaceholder }) => noPlaceholder,
  )
  return [...byCause].flatMap(([cause, own]) => {
    if (cause === undefined) return []
    const pods = someOf([...new Set(own.map(({ pod }) => pod))])
    return note(NodeReason.NoRoom, `no room is made for ${pods}, because ${WHY_NONE[cause]}`, 'Warning')
  })
}
