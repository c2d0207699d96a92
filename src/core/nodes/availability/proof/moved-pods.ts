/** Reports whether the pods that an operation has moved run on its targets (`targets.ts`). */

import type { KubeEvent } from '../../../../api/builtin/core.ts'
import type { TrimmedPod } from '../../../../api/builtin/pod.ts'
import type { WorkloadRecord } from '../../../../api/v1alpha1/availability-status.ts'
import { NodeReason } from '../../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../../base/memoize.ts'
import { plural } from '../../../../base/plural.ts'
import { someOf } from '../../../../base/some-of.ts'
import { needsNewPlace } from '../../../drain/filters.ts'
import { controllerKey, podName } from '../../../drain/pod.ts'
import { named, type Problem } from '../../state/problem.ts'
import { momentOf, type RunFacts } from '../../state/run-facts.ts'
import { byController, evictedByUid } from '../evicted-pods.ts'
import { createdAt, failureOf, isUnready } from '../pod-health.ts'
import { countReadyFlapping, workloadHealth } from '../workload-health.ts'
import {
  findWorkload,
  isNodeDown,
  isReadyPod,
  nodeNameOf,
  podsOfController,
  workloadOfPod,
  workloadRecords,
} from '../workloads.ts'
import { testedTargets } from './targets.ts'

/** Returns the UIDs of the controllers whose pods were moved. */
export const movedControllers = memoize(
  (facts: RunFacts): ReadonlySet<string> => new Set([...startedFirst(facts), ...evictedByUid(facts.lock).keys()]),
)

/** Returns true if the record's workload has yet to recover from its evictions, or has done so during the running batch. */
export const isMovedByBatch = ({ batch }: RunFacts, { recovered, recoveredAt = '' }: Partial<WorkloadRecord> = {}) =>
  !recovered || recoveredAt >= (batch?.startedAt ?? '')

/**
 * Returns how many of a controller's pods may be unready, because they were so before the move. A pod that had failed
 * repeatedly excuses only itself, so it does not count while it is Ready.
 */
export function excusedPods(facts: RunFacts, controller: string): number {
  const { pending = 0, unready = 0 } = evictedByUid(facts.lock).get(controller) ?? {}
  const workload = unready === 0 ? undefined : findWorkload(facts, controller)
  const record = workload && workloadRecords(facts.lock).get(workload.uid)
  const own = podsOfController(facts, controller)
  const recovered = countReadyFlapping(record, record?.flappingPods ? own.filter((pod) => isReadyPod(facts, pod)) : [])
  return pending + Math.max(0, unready - recovered)
}

/**
 * Returns the UIDs of the new ReplicaSets of Deployments that were restarted instead of evicted. They are tracked
 * separately, because such a Deployment lacks no Ready pod while its new pod fails.
 */
const startedFirst = memoize((facts: RunFacts): ReadonlySet<string> => {
  const uids = (facts.batch?.startedFirst ?? []).flatMap(({ uid, replicaSet }) =>
    (findWorkload(facts, uid)?.pods ?? []).map(controllerKey).filter((one) => one !== replicaSet),
  )
  return new Set(uids)
})

/**
 * When FailedCreatePodSandBox Events count as a failure: if one is recent, or if there are many. The kubelet retries
 * about every 15 seconds, but after 25 Events it reports only one in five minutes.
 */
const SANDBOX = { recentMs: 60_000, manyFailures: 20 }

const eventsByPod = memoize((events: readonly KubeEvent[]) => Map.groupBy(events, (one) => one.involvedObject.uid))

/** Returns why the pod fails on its node, if it does: a container fails, or the kubelet cannot create the pod's sandbox. */
export function failureOnNode({ observed, now }: RunFacts, pod: TrimmedPod): string | undefined {
  const { phase, conditions } = pod.status ?? {}
  const hasSandbox = conditions?.some(({ type, status }) => type === 'PodReadyToStartContainers' && status === 'True')
  const all = phase === 'Pending' && !hasSandbox ? observed.scheduling?.failedSandboxes : undefined
  const events = (all && eventsByPod(all).get(pod.metadata.uid)) ?? []
  const isThrottled = events.reduce((sum, { count = 1 }) => sum + count, 0) >= SANDBOX.manyFailures
  const isRecent = events.some(({ lastTimestamp }) => now - momentOf(lastTimestamp ?? undefined, 0) < SANDBOX.recentMs)
  return failureOf(pod, now) ?? (isThrottled || isRecent ? 'FailedCreatePodSandBox' : undefined)
}

export interface UnreadyPods {
  readonly unready: readonly TrimmedPod[]
  /** The unready pods that crash or cannot start. The others may only be slow. */
  readonly failing: readonly TrimmedPod[]
}

const unreadyByController = memoize((facts: RunFacts) =>
  byController(facts, (pod) => isUnready(pod, facts.now) && needsNewPlace(pod) && !isNodeDown(facts, nodeNameOf(pod))),
)

/** Returns a controller's newest unready pods on working nodes, leaving out as many as were not Ready before the eviction. */
export function unreadySuccessors(facts: RunFacts, controller: string): UnreadyPods {
  const pods = (unreadyByController(facts).get(controller) ?? []).toSorted((a, b) => createdAt(a) - createdAt(b))
  // Pods on nodes that are down are not in the list, so they must not excuse others that are.
  const isLost = (pod: TrimmedPod): boolean => isNodeDown(facts, nodeNameOf(pod)) && isUnready(pod, facts.now)
  const excused = pods.length === 0 ? 0 : excusedPods(facts, controller)
  const before = excused && Math.max(0, excused - podsOfController(facts, controller).filter(isLost).length)
  return { unready: pods.slice(before), failing: pods.filter((pod) => failureOnNode(facts, pod)).slice(before) }
}

function mayBeDamaged(facts: RunFacts, controller: string): boolean {
  if (!movedControllers(facts).has(controller)) return false
  const workload = findWorkload(facts, controller)
  return (
    workload === undefined ||
    startedFirst(facts).has(controller) ||
    workloadHealth(facts, workload).shortage !== undefined
  )
}

/**
 * Returns the moved pods that are not Ready on changed nodes. A controller whose pods also fail on unchanged nodes is
 * left out, because its failures say nothing about the change.
 */
export const unreadyOnTargets = memoize((facts: RunFacts): UnreadyPods => {
  const isOnChanged = (pod: TrimmedPod): boolean => testedTargets(facts).has(nodeNameOf(pod))
  const groups = [...unreadyByController(facts).keys()]
    .flatMap((uid = '') => (mayBeDamaged(facts, uid) ? unreadySuccessors(facts, uid) : []))
    .filter(({ failing }) => failing.every(isOnChanged))
  return {
    // Only the pods of a workload have to become Ready. Others, such as the pods of a Job, may never report Ready.
    unready: groups.flatMap(({ unready }) => unready).filter((pod) => isOnChanged(pod) && workloadOfPod(facts, pod)),
    failing: groups.flatMap(({ failing }) => failing),
  }
})

/** Returns a message that names the unready pods, their nodes, and why the first pod fails. */
export function describeUnready(facts: RunFacts, pods: readonly TrimmedPod[]): string {
  const nodes = named([...new Set(pods.map(nodeNameOf))].sort())
  const cause = (pods[0] && failureOnNode(facts, pods[0])) ?? 'not Ready'
  const subject = plural(pods.length, 'moved pod does', 'moved pods do')
  return `${subject} not run on ${nodes}${facts.profile.fate === 'Returns' ? ' after the change' : ''}: ${someOf(pods.map(podName))} (${cause})`
}

/** Returns a problem while moved pods fail on changed nodes. It keeps the operation from spreading the change to further healthy nodes. */
export function failingOnTargets(facts: RunFacts): Problem | undefined {
  const { failing } = unreadyOnTargets(facts)
  return failing.length === 0 ? undefined : { reason: NodeReason.PodsFailing, message: describeUnready(facts, failing) }
}
