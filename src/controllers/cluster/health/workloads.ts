/**
 * The `workloads` health check requires that the selected workloads are available, and that none has more crashing or
 * Pending pods than when the operation began. `toleratesUnavailable` decides whether workloads that were already
 * unavailable then are excused.
 *
 * - A Deployment is available if its Available condition is true.
 * - A StatefulSet is available if all of its pods are.
 * - A DaemonSet is available if it lacks no more pods than there are nodes down.
 * - Pods in CrashLoopBackOff or Pending are counted per workload, not by name. A pod that was already broken, and is
 *   recreated under another name when its node is drained, therefore does not stop the operation.
 *
 * Pods on unavailable nodes are not counted as crashing or Pending: the operation took those nodes down, or another
 * check reports them.
 */

import type { DaemonSet, Deployment, StatefulSet } from '../../../api/builtin/apps.ts'
import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { causesOf } from '../../../api/pod-causes.ts'
import type { KubeObject } from '../../../api/resource.ts'
import { Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import { ownerName } from '../../../core/drain/pod.ts'
import { nameWithKind, selectsObject } from '../../../core/nodes/availability/workloads.ts'
import { toleratesUnavailable } from '../../../core/nodes/limits/foreseen-health.ts'
import { isServing } from '../../../core/nodes/state/run-facts.ts'
import { type AsyncCheck, type CheckFailure, type CheckInput, listed } from './check.ts'

export const workloads: AsyncCheck = async (check, input, attempt) => {
  const { session } = input
  if (session === undefined) return 'the workloads could not be read'
  const { deployments, statefulSets } = await session.workloads()
  if (deployments === undefined || statefulSets === undefined) return 'the workloads could not be listed'
  const isSelected = (object: KubeObject): boolean => selectsObject(check.workloads ?? {}, object)
  const down = [
    ...deployments.filter((one) => !isDeploymentAvailable(one)).map(named('Deployment')),
    ...statefulSets.filter((one) => !isStatefulSetAvailable(one)).map(named('StatefulSet')),
    ...session.daemonSets
      .list()
      .filter((one) => !isDaemonSetAvailable(input, one))
      .map(named('DaemonSet')),
  ]
  const pods = session.pods.list()
  const unavailable = down.map(({ name }) => [`${name} unavailable`, 1] as const)
  const before = await attempt.recordedBefore(input, new Map([...troubleOf(input, pods), ...unavailable]))
  // Workloads that were already unavailable are tolerated only during an operation. An idle cluster still reports them,
  // because automatic mode checks its health before it changes later clusters of the same fleet.
  const tolerates = toleratesUnavailable(check) && input.cluster.status?.operation !== undefined
  const failing = down
    .filter(({ name, object }) => isSelected(object) && !(tolerates && before.has(`${name} unavailable`)))
    .map(({ name }) => name)
  return listed(failing, 'workloads not available') ?? worse({ now: troubleOf(input, pods.filter(isSelected)), before })
}

const named = (kind: string) => (object: KubeObject) => ({ object, name: nameWithKind(kind, object) })

/** Reports whether the workload's controller has yet to observe the current spec. */
const isBehind = ({ metadata, status }: DaemonSet | Deployment | StatefulSet): boolean =>
  (status?.observedGeneration ?? 0) < (metadata.generation ?? 0)

function isDeploymentAvailable(deployment: Deployment): boolean {
  if (isBehind(deployment)) return false
  return deployment.status?.conditions?.find(({ type }) => type === 'Available')?.status === 'True'
}

function isStatefulSetAvailable(set: StatefulSet): boolean {
  return !isBehind(set) && (set.status?.availableReplicas ?? 0) >= (set.spec.replicas ?? 1)
}

/** Reports whether a DaemonSet is available. One unavailable pod is tolerated for each node that is down. */
function isDaemonSetAvailable({ facts: { members } }: CheckInput, set: DaemonSet): boolean {
  if (isBehind(set)) return false
  const down = members.filter((member) => member.node !== undefined && !isServing(member)).length
  const { desiredNumberScheduled = 0, numberAvailable = 0 } = set.status ?? {}
  return numberAvailable + down >= desiredNumberScheduled
}

/** Counts the Pending and crash-looping pods of each workload. */
function troubleOf({ facts }: CheckInput, pods: readonly TrimmedPod[]): ReadonlyMap<string, number> {
  const serving = new Set(facts.members.filter(isServing).map(({ name }) => name))
  const troubled = pods.filter((pod) => isInTrouble(pod, serving))
  return new Map([...Map.groupBy(troubled, ownerName)].map(([workload, { length }]) => [workload, length]))
}

function isInTrouble(pod: TrimmedPod, serving: ReadonlySet<string>): boolean {
  const { metadata, spec, status } = pod
  if (metadata.deletionTimestamp !== undefined || metadata.labels?.[Label.healthCheck] !== undefined) return false
  // Kobe's own pods, such as those that restart nodes, are not counted.
  if (metadata.labels?.[Label.managedBy] === OPERATOR_NAME) return false
  if (spec?.nodeName !== undefined && !serving.has(spec.nodeName)) return false
  if (status?.phase === 'Pending') return true
  return causesOf(pod).some(({ kind, container }) => kind === 'Crashed' && container?.state?.waiting)
}

interface Trouble {
  readonly now: ReadonlyMap<string, number>
  readonly before: ReadonlyMap<string, number>
}

function worse({ now, before }: Trouble): CheckFailure {
  const grown = [...now].filter(([workload, pods]) => pods > (before.get(workload) ?? 0))
  return listed(
    grown.map(([workload, pods]) => `${workload} (${pods}, ${before.get(workload) ?? 0} before the run)`),
    'workloads have pods that crash or are Pending',
  )
}
