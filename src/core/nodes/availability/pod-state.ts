/** Assigns each pod one state for the current reconcile, from its status and from what the operation has done. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { isDeleting } from '../../../api/resource.ts'
import { memoize, memoizePair } from '../../../base/memoize.ts'
import { podName } from '../../drain/pod.ts'
import { restartedNode } from '../../placement/future-nodes.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { judgePod, schedulingFailureOf } from '../../placement/pending-pods.ts'
import { podsGivenUp } from '../limits/local-data.ts'
import { writtenOffNodes } from '../limits/set-aside.ts'
import type { NodeFacts } from '../model.ts'
import { momentOf, type RunFacts } from '../state/run-facts.ts'
import { displacedPods } from './evicted-pods.ts'
import { createdAt, failureOf, isStarting, isUnready, lacksNode } from './pod-health.ts'
import { isLive, isReadyPod, nodeNameOf, type Workload, workloadOfPod, workloadRecords } from './workloads.ts'

type Condition =
  /** A `NodeDown` pod still reports Ready, but its machine is down. A `Finished` pod has succeeded or failed for good. */
  | { readonly kind: 'Ready' | 'NodeDown' | 'Terminating' | 'Finished' }
  /** The pod has no node. A `Pending` pod has not been tried by the scheduler yet, and a `Gated` pod has a scheduling gate. */
  | { readonly kind: 'Pending' | 'Gated' }
  /** The pod has a node and is neither Ready nor failing. It is `Starting` for its first two minutes, and `NotReady` after them. */
  | { readonly kind: 'Starting' | 'NotReady' }
  /** A `Failing` pod has a container that crashes or cannot start. `message` is the reason that the scheduler or the kubelet gives. */
  | { readonly kind: 'Unschedulable' | 'Failing'; readonly message: string }

/** A reason why the operation does not wait for a pod that is not Ready. */
type Excuse =
  /** The user has chosen to discard the volume that the pod needs. */
  | 'VolumeDiscarded'
  /** The pod replaces an evicted one, and fits only on a node that somebody else has cordoned. */
  | 'ForeignCordon'
  /** The pod has no node, and fits only on one that is set aside. */
  | 'SetAside'
  /**
   * The pod replaces an evicted one, and fits only once the batch's Nodes are deleted, because they still count as
   * domains of its topology spread constraint.
   */
  | 'NodeRemoval'
  /**
   * The pod replaces one that somebody else deleted after its workload had recovered. A busy cluster always has such
   * pods, so waiting for them would never end.
   */
  | 'Churn'

export type PodState = Condition & {
  /** Whether the pod replaces one that the operation has evicted, and has no node yet. */
  readonly isDisplaced?: boolean
  readonly excuse?: Excuse | undefined
}

const READY: PodState = { kind: 'Ready' }

export const podState = (facts: RunFacts, pod: TrimmedPod): PodState =>
  isReadyPod(facts, pod) ? READY : unreadyState(facts, pod)

const displacedSet = memoize((facts: RunFacts) => new Set(displacedPods(facts)))

const unreadyState = memoizePair((facts: RunFacts, pod: TrimmedPod): PodState => {
  if (!isLive(pod)) return { kind: isDeleting(pod) ? 'Terminating' : 'Finished' }
  const state = { ...conditionOf(pod, facts.now), isDisplaced: displacedSet(facts).has(pod) }
  return { ...state, excuse: excuseOf(facts, pod, state) }
})

function conditionOf(pod: TrimmedPod, now: number): Condition {
  if (nodeNameOf(pod) === '') {
    const message = schedulingFailureOf(pod)
    return message ? { kind: 'Unschedulable', message } : { kind: lacksNode(pod) ? 'Pending' : 'Gated' }
  }
  if (!isUnready(pod, now)) return { kind: 'NodeDown' }
  const message = failureOf(pod, now)
  return message ? { kind: 'Failing', message } : { kind: isStarting(pod, now) ? 'Starting' : 'NotReady' }
}

const discardedPods = memoize(podsGivenUp)

function excuseOf(facts: RunFacts, pod: TrimmedPod, state: PodState): Excuse | undefined {
  if (discardedPods(facts.observed).has(podName(pod))) return 'VolumeDiscarded'
  if (state.kind === 'Unschedulable' && needsWrittenOffNode(facts)(pod)) return 'SetAside'
  const elsewhere = state.isDisplaced ? placementExcuses(facts).find(({ fits }) => fits(pod)) : undefined
  return elsewhere?.excuse ?? (isChurn(facts, pod, state) ? 'Churn' : undefined)
}

const needsWrittenOffNode = memoize((facts: RunFacts): ((pod: TrimmedPod) => boolean) => {
  const { scheduling } = facts.observed
  const names = writtenOffNodes(facts)
  // In a retirement, a pod that fits only on a chosen node has no place at all.
  if (scheduling === undefined || names.size === 0 || facts.profile.leavesNoPod) return () => false
  const nodes = scheduling.nodes.map((node) => (names.has(node.metadata.name) ? restartedNode(node) : node))
  const repaired = { ...scheduling, nodes }
  const withoutBatch = { uncordoned: new Set(facts.entries.keys()) }
  return (pod) =>
    judgePod(scheduling, pod, withoutBatch).verdict === 'DoesNotFit' && judgePod(repaired, pod).verdict === 'Fits'
})

/**
 * Returns tests for whether a pod that fits on no node now would fit if other people's cordons were lifted, or the
 * batch's Nodes were deleted.
 */
const placementExcuses = memoize(({ observed, batch, lock, profile, byName, entries }: RunFacts) => {
  const { scheduling } = observed
  // No test applies while nodes are being retired, because the cordoned nodes will never take pods again.
  if (scheduling === undefined || profile.leavesNoPod) return []
  const entry = (excuse: Excuse, changed: SchedulingFacts, options = {}) => ({
    excuse,
    fits: (pod: TrimmedPod): boolean =>
      judgePod(scheduling, pod).verdict === 'DoesNotFit' && judgePod(changed, pod, options).verdict === 'Fits',
  })
  const cordoned = scheduling.nodes.filter(({ spec }) => spec?.unschedulable).map(({ metadata }) => metadata.name)
  // The cordon of a node that has joined during the operation is no excuse, because it may come from the new image.
  const isOthers = ({ cordon, createdAt = '' }: Partial<NodeFacts> = {}): boolean =>
    cordon !== 'ours' && createdAt <= lock.startedAt
  const uncordoned = new Set(cordoned.filter((name) => isOthers(byName.get(name)?.node)))
  const removesNodes = batch !== undefined && profile.endedBy === 'Provider'
  const nodes = scheduling.nodes.filter(({ metadata }) => !entries.has(metadata.name))
  return [
    ...(uncordoned.size > 0 ? [entry('ForeignCordon', scheduling, { uncordoned })] : []),
    ...(removesNodes ? [entry('NodeRemoval', { ...scheduling, nodes })] : []),
  ]
})

const NEVER = Number.POSITIVE_INFINITY

const batchEndedAt = ({ lock, batch }: RunFacts): number => (batch ? NEVER : momentOf(lock.lastBatchAt, NEVER))

/** Returns the time after which a new pod of the workload cannot be the replacement of a pod that the operation evicted. */
const settledAt = memoizePair((facts: RunFacts, { uid, kind, pods }: Workload): number => {
  const record = workloadRecords(facts.lock).get(uid)
  if (record === undefined) return NEVER
  const recoveredAt = record.recovered ? momentOf(record.recoveredAt ?? facts.lock.recoveriesAt, NEVER) : NEVER
  // A large workload may never have all pods Ready, and so never be recorded as recovered. A ReplicaSet creates
  // replacements at once, so none of them is newer than its first Ready pod that was created after the batch ended.
  const ready = kind === 'Deployment' || kind === 'ReplicaSet' ? pods.filter((pod) => isReadyPod(facts, pod)) : []
  return ready.map(createdAt).reduce((first, at) => (at > batchEndedAt(facts) && at < first ? at : first), recoveredAt)
})

function isChurn(facts: RunFacts, pod: TrimmedPod, { kind }: PodState): boolean {
  const workload = workloadOfPod(facts, pod)
  if (workload === undefined || createdAt(pod) <= settledAt(facts, workload) || kind === 'Failing') return false
  return isStarting(pod, facts.now) || (createdAt(pod) > batchEndedAt(facts) && kind !== 'Unschedulable')
}
