/**
 * The workloads of the cluster: every one is available, and no more of its pods crash or find no place than before the run.
 *
 *   Deployment    its condition Available: as many pods as its own strategy asks for
 *   StatefulSet   every pod available
 *   DaemonSet     a pod available on every node that serves
 *   pods          CrashLoopBackOff, and Pending, counted by workload and compared with the count when the run began: what was
 *                 broken before, and is made again under another name because its node is drained, does not stop the run
 *
 * Pods on unavailable nodes are ignored: the operation took those nodes down, or another check reports them.
 */

import type { DaemonSet, Deployment, StatefulSet } from '../../../api/builtin/apps.ts'
import { containerStatusesOf, type TrimmedPod } from '../../../api/builtin/pod.ts'
import type { KubeObject } from '../../../api/resource.ts'
import { Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import type { NodeHealthCheck } from '../../../api/v1alpha1/managed-cluster.ts'
import { isServing } from '../../../core/nodes/run/run-facts.ts'
import { type AsyncCheck, type CheckFailure, type CheckInput, listed } from './check.ts'

type Selection = NonNullable<NodeHealthCheck['workloads']>

export const workloads: AsyncCheck = async ({ workloads: selection = {} }, input, attempt) => {
  const { session } = input
  if (session === undefined) return 'the workloads could not be read'
  const kinds = session.workloads()
  if (kinds === undefined) return 'the workloads have not been read yet'
  const selected = <T extends KubeObject>(objects: readonly T[]): readonly T[] =>
    objects.filter((object) => isSelected(selection, object))
  const down = [
    ...selected(kinds.deployments.list())
      .filter((one) => !isDeploymentAvailable(one))
      .map(named('Deployment')),
    ...selected(kinds.statefulSets.list())
      .filter((one) => !isStatefulSetAvailable(one))
      .map(named('StatefulSet')),
    ...selected(session.daemonSets.list())
      .filter((one) => !isDaemonSetAvailable(input, one))
      .map(named('DaemonSet')),
  ]
  const now = troubleOf(input, session.pods.list())
  const before = await attempt.recordedBefore(input, now)
  return (
    listed(down, 'workloads not available') ?? worse({ now: troubleOf(input, selected(session.pods.list())), before })
  )
}

const named =
  (kind: string) =>
  ({ metadata }: KubeObject): string =>
    `${kind} ${metadata.namespace}/${metadata.name}`

function isSelected({ namespaces, matchLabels = {} }: Selection, { metadata }: KubeObject): boolean {
  if (namespaces !== undefined && !namespaces.includes(metadata.namespace ?? '')) return false
  return Object.entries(matchLabels).every(([label, value]) => metadata.labels?.[label] === value)
}

/** Its controller has not observed the current spec. */
const isBehind = ({ metadata, status }: DaemonSet | Deployment | StatefulSet): boolean =>
  (status?.observedGeneration ?? 0) < (metadata.generation ?? 0)

function isDeploymentAvailable(deployment: Deployment): boolean {
  if (isBehind(deployment)) return false
  return deployment.status?.conditions?.find(({ type }) => type === 'Available')?.status === 'True'
}

function isStatefulSetAvailable(set: StatefulSet): boolean {
  return !isBehind(set) && (set.status?.availableReplicas ?? 0) >= (set.spec.replicas ?? 1)
}

/** Each unavailable node accounts for one unavailable pod. */
function isDaemonSetAvailable({ facts: { members } }: CheckInput, set: DaemonSet): boolean {
  if (isBehind(set)) return false
  const down = members.filter((member) => member.node !== undefined && !isServing(member)).length
  const { desiredNumberScheduled = 0, numberAvailable = 0 } = set.status ?? {}
  return numberAvailable + down >= desiredNumberScheduled
}

/** Pods in trouble, counted by workload. */
function troubleOf({ facts }: CheckInput, pods: readonly TrimmedPod[]): ReadonlyMap<string, number> {
  const serving = new Set(facts.members.filter(isServing).map(({ name }) => name))
  const counts = new Map<string, number>()
  for (const pod of pods) {
    if (!isInTrouble(pod, serving)) continue
    const workload = workloadOf(pod)
    counts.set(workload, (counts.get(workload) ?? 0) + 1)
  }
  return counts
}

function isInTrouble(pod: TrimmedPod, serving: ReadonlySet<string>): boolean {
  const { metadata, spec, status } = pod
  if (metadata.deletionTimestamp !== undefined || metadata.labels?.[Label.healthCheck] !== undefined) return false
  // Such as the pods that restart nodes.
  if (metadata.labels?.[Label.managedBy] === OPERATOR_NAME) return false
  if (spec?.nodeName !== undefined && !serving.has(spec.nodeName)) return false
  if (status?.phase === 'Pending') return true
  return containerStatusesOf(pod).some(({ state }) => state?.waiting?.reason === 'CrashLoopBackOff')
}

/** A name that survives recreating the pods: the Deployment's rather than its ReplicaSet's. */
function workloadOf({ metadata }: TrimmedPod): string {
  const owner = metadata.ownerReferences?.find(({ controller }) => controller === true)
  if (owner === undefined) return `Pod ${metadata.namespace}/${metadata.name}`
  const hash = metadata.labels?.['pod-template-hash']
  const suffix = `-${hash}`
  if (owner.kind !== 'ReplicaSet' || hash === undefined || !owner.name.endsWith(suffix))
    return `${owner.kind} ${metadata.namespace}/${owner.name}`
  return `Deployment ${metadata.namespace}/${owner.name.slice(0, -suffix.length)}`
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
