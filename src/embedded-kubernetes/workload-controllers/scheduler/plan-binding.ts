/**
 * Chooses a node for a pending pod. Among the nodes that pass the filters, it prefers in this order: the fewest
 * untolerated PreferNoSchedule taints, the fewest pods of the same controller, the smallest used share of CPU and
 * memory, the fewest pods, and the lowest name. If no node fits, the pod's condition gives the reasons, counted over
 * all nodes.
 */

import type { Node } from '../../../api/builtin/node.ts'
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import { isDeleting } from '../../../api/resource.ts'
import { checkFor, DEFAULT_SCHEDULER, describeRejections } from '../../../core/placement/filters.ts'
import { addQuantities } from '../../../core/placement/requests.ts'
import { freeOn, type Host, Snapshot, type SnapshotFacts } from '../../../core/placement/snapshot.ts'
import { isTolerated } from '../../../core/placement/taints.ts'
import type { Action, Note, Plan } from '../engine/plan.ts'
import { withCondition } from '../objects/conditions.ts'
import { conditionOf, controllerRef } from '../objects/pods.ts'
import { claimsProblem, exclusiveClaimConflict, NO_VOLUME, type Storage, volumeWrites } from './claim-checks.ts'
import type { DeviceProblem } from './device-checks.ts'

export interface ObservedPending extends SnapshotFacts {
  readonly pod: Pod
  readonly nodes: readonly Node[]
  readonly pods: readonly Pod[]
  /**
   * The pod's claims, with the cluster's StorageClasses and volumes. This is set only in a strict cluster, where pods
   * wait for their claims.
   */
  readonly storage?: Storage | undefined
  readonly devices?: DeviceProblem | undefined
}

/**
 * The interval at which a pod with a ResourceClaim problem is retried. It is polled because the scheduler does not
 * watch ResourceClaims, their templates or DeviceClasses.
 */
const RECHECK_DEVICES_MS = 1_000

/** Whether the pod is waiting for this scheduler. */
export function isPending({ spec, metadata, status }: Pod): boolean {
  const mine = (spec.schedulerName ?? DEFAULT_SCHEDULER) === DEFAULT_SCHEDULER
  const open = spec.nodeName === undefined || spec.nodeName === ''
  const ended = status?.phase === 'Succeeded' || status?.phase === 'Failed'
  return mine && open && !ended && metadata.deletionTimestamp === undefined && (spec.schedulingGates ?? []).length === 0
}

export function planBinding(observed: ObservedPending, now: number): Plan {
  const { pod, storage, devices } = observed
  if (!isPending(pod)) return { actions: [], notes: [] }
  if (devices !== undefined)
    return { ...unschedulable(pod, devices.message, now, devices.reason), requeueAfterMs: RECHECK_DEVICES_MS }
  const problem = storage && claimsProblem(pod, storage)
  if (problem !== undefined)
    return unschedulable(pod, `0/${observed.nodes.length} nodes are available: ${problem}.`, now)
  const snapshot = new Snapshot(observed)
  const check = checkFor(pod, snapshot)
  const conflict = storage && exclusiveClaimConflict(pod, storage.claims, observed.pods)
  const writesOn = ({ node }: Host) => (storage === undefined ? [] : volumeWrites(node, storage))
  const claimCheck = (host: Host) => conflict ?? (writesOn(host) === undefined ? NO_VOLUME : [])
  const reasons = snapshot.hosts.map((host) => check(host) ?? [claimCheck(host)].flat())
  const [best] = snapshot.hosts.filter(({ at }) => reasons[at]?.length === 0).toSorted(byPreference(pod))
  if (best === undefined) return unschedulable(pod, unschedulableMessage(pod, reasons), now)
  const node = best.node.metadata.name
  const { namespace, name } = pod.metadata
  const message = `Successfully assigned ${namespace}/${name} to ${node}`
  return {
    actions: [...(writesOn(best) ?? []), { kind: 'Bind', pod, node }],
    notes: [{ type: 'Normal', reason: 'Scheduled', message }],
    statusIfRefused: (refusal) => notScheduled(pod, 'SchedulerError', refusal, now),
  }
}

function notScheduled({ status }: Pod, reason: string, message: string, now: number): object {
  const condition = { type: 'PodScheduled', status: 'False', reason, message }
  return { ...status, conditions: withCondition(status?.conditions, condition, now) }
}

function unschedulable(pod: Pod, message: string, now: number, reason = 'FailedScheduling'): Plan {
  const old = conditionOf(pod.status?.conditions, 'PodScheduled')
  // An unchanged reason is not reported again.
  if (old?.status === 'False' && old.message === message) return { actions: [], notes: [] }
  const status = notScheduled(pod, 'Unschedulable', message, now)
  const action: Action = { kind: 'PatchStatus', type: PODS, object: pod, status }
  const note: Note = { type: 'Warning', reason, message }
  return { actions: [action], notes: [note] }
}

/** Returns a message such as `0/3 nodes are available: 1 node(s) were unschedulable, 2 Insufficient cpu. preemption: ...`. */
function unschedulableMessage({ spec }: Pod, reasons: ReadonlyArray<readonly string[]>): string {
  const preemption =
    (spec.priority ?? 0) > 0
      ? 'not supported by this scheduler'
      : describeRejections(reasons.map(() => ['Preemption is not helpful for scheduling']))
  return `${describeRejections(reasons)}${reasons.length === 0 ? '' : `. preemption: ${preemption}.`}`
}

function byPreference(pod: Pod): (a: Host, b: Host) => number {
  const owner = controllerRef(pod)?.uid
  const ranks: ReadonlyArray<(host: Host) => number> = [
    ({ node }) =>
      (node.spec?.taints ?? []).filter(
        (taint) => taint.effect === 'PreferNoSchedule' && !isTolerated(taint, pod.spec.tolerations),
      ).length,
    ({ residents }) =>
      residents.filter(
        ({ pod: other }) => owner !== undefined && controllerRef(other)?.uid === owner && !isDeleting(other),
      ).length,
    usedShare,
    ({ residents }) => residents.length,
  ]
  return (a, b) => {
    for (const rank of ranks) {
      const order = rank(a) - rank(b)
      if (order !== 0) return order
    }
    return a.node.metadata.name < b.node.metadata.name ? -1 : 1
  }
}

/**
 * Returns the used share of the node's CPU or memory, whichever is larger, as a whole number of tenths. It is rounded
 * so that small differences do not decide the placement.
 */
function usedShare(host: Host): number {
  const allocatable = addQuantities(new Map(), host.node.status?.allocatable)
  const shares = ['cpu', 'memory'].map((resource) => {
    const all = allocatable.get(resource) ?? 0
    return all === 0 ? 0 : 1 - (freeOn(host).get(resource) ?? 0) / all
  })
  return Math.round(Math.max(...shares) * 10)
}
