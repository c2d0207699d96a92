/**
 * Finds the subjects that can have a gap in their availability: workloads, DaemonSets and Services. An object that was
 * deleted or scaled to zero does not count.
 */

import type { Service } from '../../../api/builtin/core.ts'
import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { controllerOf, isDeleting, type KubeObject } from '../../../api/resource.ts'
import { Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import type { RecordedGap } from '../../../api/v1alpha1/operation-result.ts'
import { memoize } from '../../../base/memoize.ts'
import { ownerName } from '../../drain/pod.ts'
import { isGroupWorker } from '../../drain/pod-groups.ts'
import { servicesOf } from '../../drain/services.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { hasGroups } from '../availability/groups.ts'
import { isInLoadBalancers, localServices } from '../availability/load-balancers.ts'
import { areMembers, hasMembers, majorityAmong, namesMember } from '../availability/members.ts'
import { hasOtherOwner, kindKey, podsOfOtherOwners, servesForOtherOwner } from '../availability/other-owners.ts'
import { createdAt } from '../availability/pod-health.ts'
import {
  findWorkload,
  isEndpoint,
  nameWithKind,
  nodeNameOf,
  podsOfController,
  podsOfService,
  type Workload,
  workloadNamed,
  workloadOfPod,
  workloadRecords,
} from '../availability/workloads.ts'
import { momentOf, type RunFacts } from '../state/run-facts.ts'

export interface Subject extends Pick<RecordedGap, 'uid' | 'name' | 'loses' | 'majority' | 'workload'> {
  /** The current pods of the workload, DaemonSet or Service. */
  readonly pods: readonly TrimmedPod[]
}

export const subjectKey = ({ uid, loses }: Subject | RecordedGap): string => `${uid}/${loses}`

const byUid = <T extends KubeObject>(objects: readonly T[]): Map<string, T> =>
  new Map(objects.filter((one) => !isDeleting(one)).map((one) => [one.metadata.uid, one]))

const servicesByUid = memoize(byUid<Service>)

const indexOf = memoize(({ services = [], daemonSets, namespaces = [] }: SchedulingFacts) => ({
  services: servicesByUid(services),
  daemonSets: byUid(
    daemonSets.filter(
      ({ metadata, status }) =>
        metadata.labels?.[Label.managedBy] !== OPERATOR_NAME && status?.desiredNumberScheduled !== 0,
    ),
  ),
  // The namespaces that are being deleted. Their pods go before their workloads do, which would otherwise look like a gap.
  closing: new Set<string | undefined>(namespaces.filter(isDeleting).map(({ metadata }) => metadata.name)),
}))

/** Returns the workloads and Services for which the pod counts while it is Ready. */
export function subjectsOfPod(facts: RunFacts, pod: TrimmedPod): Subject[] {
  const { scheduling } = facts.observed
  if (scheduling === undefined) return []
  if (controllerOf(pod)?.kind === 'Job' || indexOf(scheduling).closing.has(pod.metadata.namespace)) return []
  const own = ownerSubjects(facts, scheduling, pod)
  const services = servicesOf(pod, scheduling.services).filter(
    (service) => !controllerOf(pod) || !namesMember(service, pod),
  )
  return [
    ...own,
    ...services.map(
      (service): Subject => ({
        uid: service.metadata.uid,
        name: nameWithKind('Service', service),
        loses: 'EveryPod',
        workload: ownerName(pod),
        pods: podsOfService(facts, service),
      }),
    ),
  ]
}

const loadBalancerOf = (facts: RunFacts, service: Service): Subject => ({
  uid: service.metadata.uid,
  name: nameWithKind('Service', service),
  loses: 'LoadBalancer',
  pods: podsOfService(facts, service).filter((pod) => isInLoadBalancers(facts, pod)),
})

/**
 * Returns the load balancers that may have lost their last pod although their Service has Ready pods: Kobe has excluded
 * a node with such a pod, or has moved pods of the Service. No pod event shows that a node has left a load balancer.
 */
export const endangeredLoadBalancers = (facts: RunFacts): Subject[] =>
  localServices(facts).flatMap((service) => {
    const ready = podsOfService(facts, service).filter(isEndpoint)
    const isAffected = (pod: TrimmedPod): boolean =>
      facts.byName.get(nodeNameOf(pod))?.node?.guards?.loadBalancers === 'ours' ||
      workloadRecords(facts.lock).has(workloadOfPod(facts, pod)?.uid ?? '')
    const pod = ready.find(isAffected)
    return pod === undefined ? [] : { ...loadBalancerOf(facts, service), workload: ownerName(pod) }
  })

function ownerSubjects(facts: RunFacts, scheduling: SchedulingFacts, pod: TrimmedPod): Subject[] {
  const name = ownerName(pod)
  const owner = controllerOf(pod)
  const workload = workloadNamed(scheduling, name)
  if (workload !== undefined) return isGroupWorker(pod) ? [] : subjectsOfWorkload(workload)
  if (owner === undefined) return []
  const whole = { uid: owner.uid, name, loses: 'EveryPod', pods: podsOfController(facts, owner.uid) } as const
  if (indexOf(scheduling).daemonSets.has(owner.uid)) return [whole]
  if (!servesForOtherOwner(pod, scheduling.services)) return []
  const all = [pod, ...whole.pods.filter(({ metadata }) => metadata.name !== pod.metadata.name)]
  return withMajority(whole, areMembers(all) ? Math.max(all.length, findWorkload(facts, owner.uid)?.wanted ?? 0) : 0)
}

export function subjectsOfWorkload(workload: Workload): Subject[] {
  const { uid, name, wanted } = workload
  // The requests of a LeaderWorkerSet go to its leaders, so a Ready worker does not end a gap.
  const pods = hasGroups(workload) ? workload.pods.filter((pod) => !isGroupWorker(pod)) : workload.pods
  return withMajority({ uid, name, pods, loses: 'EveryPod' }, hasMembers(workload) ? wanted : 0)
}

function withMajority(whole: Subject, members: number): Subject[] {
  const majority = majorityAmong(members)
  return majority === 0 ? [whole] : [whole, { ...whole, loses: 'Majority', majority }]
}

/**
 * Returns true if the named owner is a DaemonSet that may want no pod only because the operation has removed the last
 * node that it fits on. Its Service is then down, although the DaemonSet looks scaled to zero.
 */
export const mayBeStranded = ({ profile }: RunFacts, { daemonSets }: SchedulingFacts, owner: string): boolean =>
  profile.fate !== 'Returns' && daemonSets.some((set) => !isDeleting(set) && nameWithKind('DaemonSet', set) === owner)

/** Returns true if the pod's owner has been deleted or scaled to zero. An owner that cannot be read counts as present. */
export function isDismissed(scheduling: SchedulingFacts, pod: TrimmedPod): boolean {
  const owner = controllerOf(pod)
  if (owner === undefined) return false
  if (owner.apiVersion !== 'apps/v1') return scheduling.owners?.get(kindKey(owner))?.has(owner.uid) === false
  if (owner.kind === 'DaemonSet') return !indexOf(scheduling).daemonSets.has(owner.uid)
  return scheduling.deployments !== undefined && !workloadNamed(scheduling, ownerName(pod))?.wanted
}

/** How soon after a deletion a new pod must be created to count as its replacement. A later one is a scale-up. */
const REPLACEMENT_MS = 300_000

/**
 * Returns true if the pod's deletion may be its owner's wish. Kobe removes pods only from nodes in progress or in doubt.
 * It cannot read how many pods another operator's workload wants, and so cannot tell an outage from a scale to zero. If
 * somebody deletes its pods, it is therefore only recorded as stopped, and that becomes a gap if new pods follow.
 */
export const mayBeStopped = ({ entries, lock }: RunFacts, pod: TrimmedPod): boolean =>
  hasOtherOwner(pod) && !entries.has(nodeNameOf(pod)) && !lock.suspicion?.nodes.includes(nodeNameOf(pod))

/** Returns what has become of a stopped workload or Service. */
export function fateOfStopped({ pods }: SchedulingFacts, gap: RecordedGap): 'stopped' | 'replaced' | 'restarted' {
  const since = momentOf(gap.since, 0)
  // Creation times are in whole seconds.
  const created = podsOfOtherOwners(pods)
    .filter((pod) => ownerName(pod) === (gap.workload ?? gap.name) && createdAt(pod) > since - 1000)
    .map(createdAt)
  if (created.length === 0) return 'stopped'
  return Math.min(...created) <= since + REPLACEMENT_MS ? 'replaced' : 'restarted'
}

/**
 * Returns the current state of the workload or Service of an open gap, or undefined if it was deleted or scaled to
 * zero. `open` lists all open gaps.
 */
export function subjectOfGap(
  facts: RunFacts,
  scheduling: SchedulingFacts,
  gap: RecordedGap,
  open: readonly RecordedGap[],
): Subject | undefined {
  const { services, daemonSets } = indexOf(scheduling)
  const service = services.get(gap.uid)
  const workload = workloadNamed(scheduling, gap.workload ?? gap.name)
  if (workload?.wanted === 0) return undefined
  if (service !== undefined && gap.loses === 'LoadBalancer') return loadBalancerOf(facts, service)
  if (service !== undefined) return { ...gap, pods: podsOfService(facts, service) }
  if (workload?.uid === gap.uid) return subjectsOfWorkload(workload).find(({ loses }) => loses === gap.loses)
  // While a custom resource, such as a database, has no pod, only its Service shows that it still exists.
  const hasService =
    !/^(Deployment|StatefulSet|ReplicaSet|DaemonSet) /.test(gap.name) &&
    open.some((one) => one.workload === gap.name && services.has(one.uid))
  const exists = daemonSets.has(gap.uid) || findWorkload(facts, gap.uid) !== undefined || hasService
  return exists ? { ...gap, pods: podsOfController(facts, gap.uid) } : undefined
}
