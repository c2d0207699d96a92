/** Groups pods into workloads: Deployments, StatefulSets, ReplicaSets, and any other controller whose pods serve a Service or are replicated. */

import type { Deployment, ReplicaSet, StatefulSet } from '../../../api/builtin/apps.ts'
import type { Service } from '../../../api/builtin/core.ts'
import { isFinished, type TrimmedPod } from '../../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../../api/builtin/policy.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { controllerOf, isDeleting, type KubeObject } from '../../../api/resource.ts'
import type { WorkloadRecord } from '../../../api/v1alpha1/availability-status.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import type { OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { labelsMatch } from '../../../base/label-selector.ts'
import { memoize, memoizeEqual, memoizePair } from '../../../base/memoize.ts'
import { budgetsOf } from '../../drain/budgets.ts'
import { optsOut } from '../../drain/do-not-disrupt.ts'
import { controllerKey, ownerName, podsByController } from '../../drain/pod.ts'
import { groupKeyOf } from '../../drain/pod-groups.ts'
import { podsByService } from '../../drain/services.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { isPassing } from '../../placement/model.ts'
import type { ClusterNode } from '../model.ts'
import { isStaying } from '../state/node-progress.ts'
import type { Problem } from '../state/problem.ts'
import { isServing, momentOf, podsOn, type RunFacts } from '../state/run-facts.ts'
import { awaitsReplacement } from '../state/surge.ts'
import { kindKey, podsOfOtherOwners, sampleOfWorkload } from './other-owners.ts'
import { isUnready } from './pod-health.ts'

export type Workload = {
  readonly uid: string
  /** The workload's `Kind namespace/name`. */
  readonly name: string
  readonly wanted: number
  readonly pods: readonly TrimmedPod[]
  /** The workload's current revision, or undefined if it cannot be read. */
  readonly revision: string | undefined
  /** Whether the workload is annotated to say that operations need not wait for its pods to be Ready. */
  readonly optsOut: boolean
} & (
  | { readonly kind: 'Deployment'; readonly object: Deployment }
  | { readonly kind: 'StatefulSet'; readonly object: StatefulSet }
  | { readonly kind: 'ReplicaSet'; readonly object: ReplicaSet }
  | { readonly kind: 'Other'; readonly object?: undefined; readonly owner: NonNullable<WorkloadRecord['owner']> }
)

export const nameWithKind = (kind: string, { metadata }: KubeObject): string =>
  `${kind} ${metadata.namespace}/${metadata.name}`

type BuiltInWorkload = Exclude<Workload, { kind: 'Other' }>

const ownerOfGroup = memoize(([pod]: readonly TrimmedPod[]): string => (pod ? ownerName(pod) : ''))
const NO_PODS: readonly TrimmedPod[] = []
const joined = (groups: (readonly TrimmedPod[])[] = []): readonly TrimmedPod[] =>
  groups.length > 1 ? groups.flat() : (groups[0] ?? NO_PODS)
/** The Workload last built for each object. It is reused, and so keeps its identity, while neither the object nor its pods change. */
const lastWorkloads = new WeakMap<KubeObject, BuiltInWorkload>()

function builtInWorkload(
  kind: BuiltInWorkload['kind'],
  object: BuiltInWorkload['object'],
  pods: readonly TrimmedPod[],
): BuiltInWorkload {
  const { metadata, spec } = object
  const revision =
    kind === 'StatefulSet'
      ? (object as StatefulSet).status?.updateRevision
      : metadata.annotations?.[Annotation.deploymentRevision]
  const name = nameWithKind(kind, object)
  const wanted = spec.replicas ?? 1
  return { kind, object, uid: metadata.uid, name, wanted, revision, optsOut: optsOut(object), pods } as BuiltInWorkload
}

const hasSameWorkloads = (a: SchedulingFacts, b: SchedulingFacts): boolean =>
  a.deployments === b.deployments && a.statefulSets === b.statefulSets && a.replicaSets === b.replicaSets

const indexOf = memoizeEqual(({ pods }) => pods, hasSameWorkloads, indexWorkloads)

/** Indexes the Deployments, StatefulSets and ReplicaSets both by `Kind namespace/name` and by UID. */
function indexWorkloads({ pods, deployments = [], statefulSets = [], replicaSets = [] }: SchedulingFacts) {
  const owned = Map.groupBy(podsByController(pods).values(), ownerOfGroup)
  const index = new Map<string, Workload>()
  const add = (kind: BuiltInWorkload['kind'], object: BuiltInWorkload['object']): void => {
    if (isDeleting(object)) return
    const last = lastWorkloads.get(object)
    const own = joined(owned.get(last?.name ?? nameWithKind(kind, object)))
    const workload = last?.pods === own ? last : builtInWorkload(kind, object, own)
    if (workload !== last) lastWorkloads.set(object, workload)
    index.set(workload.name, workload).set(workload.uid, workload)
  }
  for (const object of deployments) add('Deployment', object)
  // The workers of a LeaderWorkerSet belong to the workload of their leaders (`groups.ts`).
  for (const object of statefulSets) if (groupKeyOf(object) === undefined) add('StatefulSet', object)
  for (const object of replicaSets) add('ReplicaSet', object)
  return index
}

export const workloadRecords = memoize(
  (lock: OperationLock): ReadonlyMap<string, WorkloadRecord> => new Map(lock.workloads?.map((one) => [one.uid, one])),
)

/**
 * Returns the workload of an unknown kind of controller. Such a controller does not say how many pods it wants. Kobe
 * assumes as many as it has now, or as it had before the evictions if that is more and it has not recovered yet.
 */
const otherWorkload = memoizePair((facts: RunFacts, uid: string): Workload | undefined => {
  const { services = [], owners } = facts.observed.scheduling ?? {}
  const pods = podsOfController(facts, uid)
  const record: Partial<WorkloadRecord> | undefined =
    workloadRecords(facts.lock).get(uid) ?? facts.observed.cluster.status?.damage?.find((one) => one.uid === uid)
  const owner = record?.owner ?? ownerOf(sampleOfWorkload(pods, services))
  if (owner === undefined) return undefined
  const all = owners?.get(kindKey(owner))
  const object = all?.get(uid)
  const live = pods.filter(isLive).length
  if (object ? isDeleting(object) : live === 0 && (all !== undefined || !hasService(services, record))) return undefined
  const revision = object?.metadata.generation?.toString()
  const wanted = Math.max(live, unrecoveredBaseline(record, revision), withSickPod(facts, record))
  const isOptedOut = [...pods, object ?? []].flat().some(optsOut)
  return { kind: 'Other', uid, name: owner.name, owner, pods, wanted, revision, optsOut: isOptedOut }
})

const unrecoveredBaseline = ({ ready = 0, ...record }: Partial<WorkloadRecord> = {}, revision?: string): number =>
  record.recovered || isNewRevision(record.revision, revision) ? 0 : ready

/**
 * How long an operator is given to recreate a failing pod. Meanwhile that pod still counts as wanted, so that the last
 * Ready pod does not look like the only one that the workload needs.
 */
const RECREATION_MS = 30_000

const withSickPod = ({ now }: RunFacts, { sick, ready = 0, recoveredAt }: Partial<WorkloadRecord> = {}): number =>
  sick && now < momentOf(recoveredAt, now) + RECREATION_MS ? ready + 1 : 0

/**
 * Returns true if one of the workload's recorded Services exists. If Kobe may not read the owner itself, that is how it
 * tells whether the owner still exists.
 */
const hasService = (services: readonly Service[], record: Partial<WorkloadRecord> | undefined): boolean =>
  services.some(({ metadata }) => record?.services?.includes(metadata.uid))

function ownerOf(pod: TrimmedPod | undefined): WorkloadRecord['owner'] {
  const reference = pod && controllerOf(pod)
  return reference && { apiVersion: reference.apiVersion, kind: reference.kind, name: ownerName(pod) }
}

/** The label with the revision of a StatefulSet's or a DaemonSet's pod. */
export const REVISION_HASH = 'controller-revision-hash'

/** The value that is stored where a revision is required but could not be read. */
export const UNKNOWN_REVISION = 'unknown'

export const isNewRevision = (before: string | undefined, now: string | undefined): boolean =>
  before !== undefined && before !== UNKNOWN_REVISION && now !== undefined && before !== now

/**
 * Returns the workload with this UID, or the Deployment that owns the ReplicaSet with this UID. Returns undefined if
 * the controller is not a workload, such as a Job, or has been deleted.
 */
export function findWorkload(facts: RunFacts, uid: string | undefined): Workload | undefined {
  const { scheduling } = facts.observed
  if (scheduling === undefined || !uid) return undefined
  const index = indexOf(scheduling)
  const builtIn = index.get(ownerOfGroup(podsOfController(facts, uid))) ?? index.get(uid)
  return builtIn ?? otherWorkload(facts, uid)
}

/** Finds a Deployment, StatefulSet or ReplicaSet by `Kind namespace/name`, even if it has no pod. */
export const workloadNamed = (scheduling: SchedulingFacts, name: string): Workload | undefined =>
  indexOf(scheduling).get(name)

export const workloadOfPod = (facts: RunFacts, pod: TrimmedPod): Workload | undefined =>
  findWorkload(facts, controllerKey(pod))

export const allWorkloads = memoize((facts: RunFacts): readonly Workload[] => {
  const { scheduling } = facts.observed
  if (scheduling === undefined) return []
  const others = podsOfOtherOwners(scheduling.pods).flatMap((pod) => workloadOfPod(facts, pod) ?? [])
  return [...new Set([...indexOf(scheduling).values(), ...others])]
})

/**
 * Returns true if the workload got a new revision after it had recovered, or at any time if its kind is unknown. Its
 * owner made that change, so the stored number of Ready pods does not apply.
 */
export function isRevised({ lock }: RunFacts, { uid, kind, revision }: Workload): boolean {
  const record = workloadRecords(lock).get(uid)
  return (record?.recovered === true || kind === 'Other') && isNewRevision(record?.revision, revision)
}

export const podsOfController = ({ observed: { scheduling } }: RunFacts, uid: string): readonly TrimmedPod[] =>
  (scheduling && podsByController(scheduling.pods).get(uid)) ?? NO_PODS

/** Returns the controllers' pods while Kobe moves some of them off changed nodes, to see whether a failing service check then passes. */
export function podsOfTestedControllers(facts: RunFacts): TrimmedPod[] {
  const { raisedBy, controllers = [], movedAt } = facts.lock.suspicion ?? {}
  if (raisedBy !== 'ServiceCheck' || movedAt !== undefined) return []
  return controllers.flatMap((uid) => podsOfController(facts, uid))
}

export const podsOfService = ({ observed: { scheduling } }: RunFacts, service: Service): readonly TrimmedPod[] =>
  (scheduling && podsByService(scheduling).get(service)) ?? NO_PODS

export const nodeNameOf = ({ spec }: TrimmedPod): string => spec?.nodeName ?? ''

export const isLive = (pod: TrimmedPod): boolean => !isFinished(pod) && !isDeleting(pod)

const nodeNames = memoize((nodes: SchedulingFacts['nodes']) => new Set(nodes.map(({ metadata }) => metadata.name)))

/**
 * Returns true if the node is deleted or not Ready, or its machine is stopped or still booting. Its pods may keep their
 * Ready condition for a while.
 */
export function isNodeDown({ byName, entries, observed: { scheduling } }: RunFacts, name: string): boolean {
  const member = byName.get(name)
  if (member === undefined) return name !== '' && scheduling !== undefined && !nodeNames(scheduling.nodes).has(name)
  const { node, machine } = member
  const entry = entries.get(name)
  const isBooting = entry?.stopped === true && entry.bootId === node?.bootId
  return isBooting || node?.ready === false || (machine !== undefined && machine.state !== 'Running')
}

/** Returns true if the pod is Ready and neither finished nor terminating, so that a Service that selects it sends it requests. */
export const isEndpoint = (pod: TrimmedPod): boolean => isLive(pod) && hasReadyCondition(pod)

export const isReadyPod = (facts: RunFacts, pod: TrimmedPod): boolean =>
  isEndpoint(pod) && !isUnready(pod, facts.now) && !isNodeDown(facts, nodeNameOf(pod))

export const budgetsCovering = ({ observed: { scheduling } }: RunFacts, pod: TrimmedPod): readonly DisruptionBudget[] =>
  budgetsOf(pod, scheduling?.budgets ?? [])

/** Returns the nodes of the batch that are still to be drained, whether they are Ready or not. */
export const nodesToDrain = (facts: RunFacts): ClusterNode[] =>
  nodesStillUp(facts).filter(({ name }) => !awaitsReplacement(facts, name))

/** Returns the same, and also the nodes that wait for their replacement before their drain. */
export const nodesStillUp = ({ batch, byName }: RunFacts): ClusterNode[] =>
  (batch?.nodes ?? []).flatMap((entry) => {
    const member = byName.get(entry.name)
    const stage = member?.machine?.command?.stage
    const isUnchanged = stage === undefined ? member?.node?.bootId === entry.bootId : stage === 'Due' || entry.lends
    return member !== undefined && isUnchanged && !isStaying(entry) ? member : []
  })

/**
 * Returns the nodes that are still to be drained and are up, by name. Nodes that are down are left out, because their
 * pods serve nobody.
 */
export const leavingNodes = memoize(
  (facts: RunFacts): ReadonlyMap<string, ClusterNode> =>
    new Map(
      nodesToDrain(facts)
        .filter(isServing)
        .map((member) => [member.name, member]),
    ),
)

export const isLeaving = (facts: RunFacts, pod: TrimmedPod): boolean => leavingNodes(facts).has(nodeNameOf(pod))

export const leavingPods = (facts: RunFacts): TrimmedPod[] =>
  [...leavingNodes(facts).keys()].flatMap((name) => podsOn(facts, name))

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

/**
 * Returns a problem if listing workloads, Jobs, ResourceSlices, Services or webhooks has failed, so that they are not mistaken for deleted. A
 * missing permission is not returned, because waiting would not fix it, and the plan reports it instead.
 */
export function unreadableWorkloads({ observed }: RunFacts): Problem | undefined {
  const failed = observed.scheduling?.unreadable.find(
    (one) =>
      isPassing(one) &&
      /^(deployments|statefulsets|replicasets|jobs|resourceslices|services|\w+webhookconfigurations)$/.test(
        one.resource,
      ),
  )
  return failed && { reason: NodeReason.NoData, message: `${failed.resource} could not be listed: ${failed.message}` }
}

/** Returns the workloads behind a Service, including those that are waiting for their only pod to be recreated. */
export function workloadsBehind(facts: RunFacts, service: Service): Workload[] {
  const recorded = facts.lock.workloads?.filter(({ services }) => services?.includes(service.metadata.uid)) ?? []
  const present = podsOfService(facts, service).map((pod) => workloadOfPod(facts, pod))
  return [...new Set([...present, ...recorded.map(({ uid }) => findWorkload(facts, uid))])].flatMap((one) => one ?? [])
}
