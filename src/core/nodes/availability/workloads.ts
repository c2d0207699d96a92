/** Workloads: the top controllers of pods, as far as Kobe can read how many pods they want. */

import type { Deployment, ReplicaSet, StatefulSet } from '../../../api/builtin/apps.ts'
import { isFinished, type TrimmedPod } from '../../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../../api/builtin/policy.ts'
import { labelsMatch } from '../../../api/label-selector.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { controllerOf, isDeleting, type KubeObject } from '../../../api/resource.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../base/memoize.ts'
import { budgetsOf } from '../../drain/budgets.ts'
import { ownerName } from '../../drain/pod.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { snapshotOf } from '../../placement/snapshot.ts'
import type { ClusterNode } from '../model.ts'
import type { Problem } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { isServing } from '../state/run-facts.ts'
import { isUnready } from './pod-health.ts'

export type Workload = {
  readonly uid: string
  /** `Kind namespace/name`. */
  readonly name: string
  readonly wanted: number
  readonly pods: readonly TrimmedPod[]
} & (
  | { readonly kind: 'Deployment'; readonly object: Deployment }
  | { readonly kind: 'StatefulSet'; readonly object: StatefulSet }
  | { readonly kind: 'ReplicaSet'; readonly object: ReplicaSet }
)

export const nameWithKind = (kind: string, { metadata }: KubeObject): string =>
  `${kind} ${metadata.namespace}/${metadata.name}`

export const podsByController = memoize((pods: readonly TrimmedPod[]) =>
  Map.groupBy(pods, (pod) => controllerOf(pod)?.uid),
)

/** Each workload under its own UID, and under the UIDs of its pods' controllers. */
const indexOf = memoize(({ pods, deployments = [], statefulSets = [], replicaSets = [] }: SchedulingFacts) => {
  const controllers = Map.groupBy(podsByController(pods), ([, [pod]]) => pod && ownerName(pod))
  const objects = [
    ...deployments.map((object) => ({ kind: 'Deployment' as const, object })),
    ...statefulSets.map((object) => ({ kind: 'StatefulSet' as const, object })),
    ...replicaSets.map((object) => ({ kind: 'ReplicaSet' as const, object })),
  ]
  const index = new Map<string | undefined, Workload>()
  for (const one of objects.filter(({ object }) => !isDeleting(object))) {
    const { metadata, spec } = one.object
    const name = nameWithKind(one.kind, one.object)
    const own = controllers.get(name) ?? []
    const workload = {
      ...one,
      uid: metadata.uid,
      name,
      wanted: spec.replicas ?? 1,
      pods: own.flatMap(([, all]) => all),
    }
    for (const uid of [metadata.uid, ...own.map(([controller]) => controller)]) index.set(uid, workload)
  }
  return index
})

/** `uid` is that of the workload or of one of its ReplicaSets. Returns undefined for other owners, and after a deletion. */
export const findWorkload = ({ observed: { scheduling } }: RunFacts, uid: string | undefined): Workload | undefined =>
  scheduling && indexOf(scheduling).get(uid)

export const allWorkloads = ({ observed: { scheduling } }: RunFacts): Workload[] =>
  scheduling === undefined ? [] : [...new Set(indexOf(scheduling).values())]

export const podsOn = ({ observed: { scheduling } }: RunFacts, node: string): TrimmedPod[] =>
  (scheduling &&
    snapshotOf(scheduling)
      .host(node)
      ?.residents.map(({ pod }) => pod)) ??
  []

export const nodeNameOf = ({ spec }: TrimmedPod): string => spec?.nodeName ?? ''

export const isLive = (pod: TrimmedPod): boolean => !isFinished(pod) && !isDeleting(pod)

/** A pod keeps its Ready condition for a while after its machine has gone down. */
export function isReadyPod({ byName, entries, now }: RunFacts, pod: TrimmedPod): boolean {
  const { node, machine } = byName.get(nodeNameOf(pod)) ?? {}
  const entry = entries.get(nodeNameOf(pod))
  const isBooting = entry?.stopped === true && entry.bootId === node?.bootId
  const isDown = isBooting || node?.ready === false || (machine !== undefined && machine.state !== 'Running')
  return isLive(pod) && hasReadyCondition(pod) && !isUnready(pod, now) && !isDown
}

export const readyPods = (facts: RunFacts, { pods }: Workload): TrimmedPod[] =>
  pods.filter((pod) => isReadyPod(facts, pod))

export const budgetsCovering = ({ observed: { scheduling } }: RunFacts, pod: TrimmedPod): readonly DisruptionBudget[] =>
  budgetsOf(pod, scheduling?.budgets ?? [])

/** The API server's reason for not creating the workload's pods, if it is known. */
export function creationRefusal({ observed }: RunFacts, { uid, object }: Workload): string | undefined {
  const failure = object.status?.conditions?.find(({ type, status }) => type === 'ReplicaFailure' && status === 'True')
  const event = observed.scheduling?.failedCreations?.findLast(({ involvedObject }) => involvedObject.uid === uid)
  return (failure ?? event)?.message
}

/** The nodes of the batch that are still to be drained. A node that is down runs no pods. */
export const leavingNodes = memoize(({ batch, byName }: RunFacts): ReadonlyMap<string, ClusterNode> => {
  const members = (batch?.nodes ?? []).flatMap(({ name, bootId, failed, skipped, withdrawn }) => {
    const member = byName.get(name)
    const isLeaving = (failed ?? skipped ?? withdrawn) === undefined && member?.node?.bootId === bootId
    return member !== undefined && isLeaving && isServing(member) ? member : []
  })
  return new Map(members.map((member) => [member.name, member]))
})

export const leavingControllers = (facts: RunFacts): string[] => [
  ...new Set([...leavingNodes(facts).values()].flatMap(({ workload }) => workload?.controllers ?? [])),
]

export const leavingWorkloads = memoize((facts: RunFacts): Workload[] => [
  ...new Set(leavingControllers(facts).flatMap((uid) => findWorkload(facts, uid) ?? [])),
])

interface WorkloadSelector {
  readonly namespaces?: readonly string[]
  readonly matchLabels?: Readonly<Record<string, string>>
}

export const selectsObject = ({ namespaces, matchLabels }: WorkloadSelector, { metadata }: KubeObject): boolean =>
  namespaces?.includes(metadata.namespace ?? '') !== false && labelsMatch(matchLabels, metadata.labels)

/** A list that failed must not pass for deleted workloads. A missing permission lasts, so the plan names it instead. */
export function unreadableWorkloads({ observed }: RunFacts): Problem | undefined {
  const failed = observed.scheduling?.unreadable.find(
    ({ resource, forbidden }) => !forbidden && ['deployments', 'statefulsets', 'replicasets'].includes(resource),
  )
  return failed && { reason: NodeReason.NoData, message: `${failed.resource} could not be listed: ${failed.message}` }
}
