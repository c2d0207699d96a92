/**
 * Prevents the termination of a machine that has the only copy of a volume, unless the user has chosen to discard that
 * volume. A node that returns is kept only from a drain that would move a pod away from its data, or delete
 * it with the pod. Destroy is exempt.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { claimsOf, ownerName, podName } from '../../drain/pod.ts'
import { hostFoldersOf } from '../../placement/host-folders.ts'
import {
  describeOnlyCopies,
  emptyDirsOn,
  foldersLostByDrain,
  type OnlyCopy,
  onlyCopiesOn,
  unclaimedVolumesOn,
} from '../../placement/only-copies.ts'
import { boundClaimOf } from '../../placement/snapshot.ts'
import type { ClusterNode, NodesObserved } from '../model.ts'
import type { NodeAction } from '../state/action.ts'
import { isThroughCloudStack } from '../state/operation.ts'
import { overridesOf } from '../state/overrides.ts'
import type { Problem } from '../state/problem.ts'
import { profileOf } from '../state/profile.ts'
import { isStopped, type RunFacts } from '../state/run-facts.ts'
import { holding, note, POLL_MS, type Step } from '../state/step.ts'

const terminates = (observed: NodesObserved): boolean => profileOf(observed).fate !== 'Returns'

/**
 * Returns true if the machine still exists and is not terminating. One that the provider does not list still counts
 * while its Node is Ready, because the list may be incomplete.
 */
const canLoseData = ({ machine, node }: ClusterNode): boolean =>
  machine === undefined ? node?.ready === true : machine.state !== 'Terminating'

type IsDead = (member: ClusterNode) => boolean

const isNotReady: IsDead = ({ node }) => node?.ready === false

/**
 * Returns the volumes that would be lost if these nodes went together, except those that the user has chosen to
 * discard. An `emptyDir` does not keep a node that is dead or stopped, whose pods Kubernetes evicts anyway. Nor does it
 * keep one from CloudStack's callers, who have no way to accept the loss.
 */
export function copiesAtRisk(observed: NodesObserved, going: readonly ClusterNode[], isDead = isNotReady): OnlyCopy[] {
  const { scheduling } = observed
  if (scheduling === undefined) return []
  const { discardVolumes = [] } = overridesOf(observed)
  const names = going.map(({ name }) => name)
  const onDisk = ({ name }: ClusterNode): OnlyCopy[] =>
    terminates(observed) ? (onlyCopiesOn(scheduling, name, names) ?? []) : foldersLostByDrain(scheduling, name)
  const inPods = (member: ClusterNode): OnlyCopy[] => {
    const copies = emptyDirsOn(scheduling, member.name, terminates(observed))
    return copies.length === 0 || isDead(member) || isStopped(member) || isThroughCloudStack(observed.operation)
      ? []
      : copies
  }
  return going
    .filter(canLoseData)
    .flatMap((member) => [...onDisk(member), ...inPods(member)])
    .filter(({ volume }) => !discardVolumes.includes(volume))
}

/** A message is cut off at a few hundred characters, so the option for any further volume is named by the next attempt. */
const MAX_ADVISED = 3

function wayToKeep(observed: NodesObserved, copies: readonly OnlyCopy[]): string {
  if (copies.some(({ isEmptyDir }) => isEmptyDir))
    return 'an eviction deletes an emptyDir, so move the data to a PersistentVolume'
  return terminates(observed)
    ? 'move the data'
    : 'the pod would start on another node with an empty folder, so pin the pod to the node that has the data'
}

export function dataAtRisk(
  observed: NodesObserved,
  going: readonly ClusterNode[],
  isDead?: IsDead,
): Problem | undefined {
  const copies = copiesAtRisk(observed, going, isDead)
  if (copies.length === 0) return undefined
  const options = [...new Set(copies.map(({ volume }) => `--discard-volume ${volume}`))].slice(0, MAX_ADVISED)
  const advice = `${wayToKeep(observed, copies)}, or give it up with ${options.join(' ')}`
  return { reason: NodeReason.LocalData, message: `${describeOnlyCopies(copies)}: ${advice}` }
}

/**
 * Returns a problem if terminating these machines would lose data, or if the PersistentVolumes cannot be listed. The
 * second may be temporary, so it pauses the operation rather than skipping a node.
 */
export function dataProblem(observed: NodesObserved, going: readonly ClusterNode[]): Problem | undefined {
  const { scheduling } = observed
  if (scheduling === undefined || scheduling.volumes || !terminates(observed)) return dataAtRisk(observed, going)
  if (!going.some((member) => member.node !== undefined && canLoseData(member))) return undefined
  const why = scheduling.unreadable.find(({ resource }) => resource === 'persistentvolumes')?.message
  const message = `no machine is terminated while the PersistentVolumes cannot be listed${why ? `: ${why}` : ''}`
  return { reason: NodeReason.NoData, message }
}

/**
 * Describes the writable `hostPath` folders of these pods and the unclaimed volumes of these nodes, if the machines end.
 * They do not all hold a machine, because many are only caches or spare disks.
 */
export function dataLeftBehind(
  observed: NodesObserved,
  nodes: readonly string[],
  pods: readonly TrimmedPod[],
): string[] {
  const { scheduling } = observed
  if (scheduling === undefined || !terminates(observed)) return []
  const foldersOf = (pod: TrimmedPod) =>
    hostFoldersOf(pod).map((path) => `${path} of ${ownerName(pod)} on ${pod.spec?.nodeName}`)
  return [
    ...nodes.flatMap((node) => unclaimedVolumesOn(scheduling, node)),
    ...pods.filter(needsNewPlace).flatMap(foldersOf),
  ]
}

/**
 * Returns the `namespace/name` of the pods that mount a volume which the user has chosen to discard. They are not
 * expected to be scheduled again.
 */
export function podsGivenUp(observed: NodesObserved): Set<string> {
  const { discardVolumes } = overridesOf(observed)
  if (discardVolumes === undefined || !terminates(observed)) return new Set()
  const { volumes = [], pods = [] } = observed.scheduling ?? {}
  const claims = new Set(volumes.filter(({ metadata }) => discardVolumes.includes(metadata.name)).map(boundClaimOf))
  return new Set(pods.filter((pod) => claimsOf(pod).some((claim) => claims.has(claim))).map(podName))
}

/**
 * Removes from the step any termination that would lose a volume's only copy, and pauses the operation. This is the
 * last check, whichever planner requested the termination. The executor plans again on a fresh list of volumes.
 */
export function protectData({ observed, byName, now }: RunFacts, step: Step): Step {
  const problemOf = (action: NodeAction): Problem | undefined => {
    const member =
      action.kind === 'TerminateMachine' || action.kind === 'RebootMachine' ? byName.get(action.node) : undefined
    return member && terminates(observed) ? dataProblem(observed, [member]) : undefined
  }
  const { actions = [], notes = [], wakeAt = [] } = step
  const [problem] = actions.flatMap((action) => problemOf(action) ?? [])
  if (problem === undefined) return step
  const paused = holding('Paused', problem)
  return {
    ...step,
    ...paused,
    actions: actions.filter((action) => problemOf(action) === undefined),
    notes: [...notes, note(problem.reason, paused.message, 'Warning')],
    wakeAt: [...wakeAt, now + POLL_MS],
  }
}
