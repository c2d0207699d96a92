/**
 * Recognizes workloads whose pods are members: pods with an identity, such as those of a database. Unlike
 * interchangeable replicas, members need a majority, and one of them may be the primary.
 */

import type { Service } from '../../../api/builtin/core.ts'
import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { memoize } from '../../../base/memoize.ts'
import { lastingClaimsOf } from '../../drain/pod.ts'
import { servicesOf } from '../../drain/services.ts'
import { HOSTNAME_LABEL, NAME_FIELD } from '../../placement/node-affinity.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { hasGroups } from './groups.ts'
import { workloadHealth } from './workload-health.ts'
import { isEndpoint, isLive, podsOfService, type Workload, workloadOfPod } from './workloads.ts'

const NODE_KEYS: ReadonlySet<string> = new Set([HOSTNAME_LABEL, NAME_FIELD])

function isPinned({ spec }: TrimmedPod): boolean {
  const terms = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []
  const rules = terms.flatMap(({ matchExpressions = [], matchFields = [] }) => [...matchExpressions, ...matchFields])
  return (
    Object.keys(spec?.nodeSelector ?? {}).some((key) => NODE_KEYS.has(key)) ||
    rules.some(({ key, operator, values }) => NODE_KEYS.has(key) && operator === 'In' && values?.length === 1)
  )
}

/** Returns true if each of these pods has a PersistentVolumeClaim of its own, or is pinned to its node. */
export function areMembers(pods: readonly TrimmedPod[]): boolean {
  const users = Map.groupBy(pods.flatMap(lastingClaimsOf), (claim) => claim)
  return pods.every((pod) => isPinned(pod) || lastingClaimsOf(pod).some((claim) => users.get(claim)?.length === 1))
}

export const hasMembers = memoize((workload: Workload): boolean =>
  workload.kind === 'Other'
    ? areMembers(workload.pods.filter(isLive))
    : workload.kind === 'StatefulSet' && !hasGroups(workload),
)

/** Returns the majority of this many members, or 0 for fewer than three, which cannot lose a member and still have a majority. */
export const majorityAmong = (members: number): number => (members >= 3 ? Math.floor(members / 2) + 1 : 0)

/** Returns true if the Service selects this one pod by name or index. Such a Service is down while the pod moves, in any order of nodes. */
export const namesMember = ({ spec }: Service, { metadata }: TrimmedPod): boolean =>
  Object.entries(spec?.selector ?? {}).some(
    ([key, value]) => value === metadata.name || key === 'apps.kubernetes.io/pod-index',
  )

const OF_REPLICAS = /replica|secondary|standby|slave/i

/**
 * Returns the Services that identify this pod as a primary, because it is their only endpoint although other members
 * are Ready. Services that select a replica role are ignored, because they too may be down to one endpoint.
 */
export function primaryServices(facts: RunFacts, pod: TrimmedPod): Service[] {
  const { scheduling } = facts.observed
  const workload = workloadOfPod(facts, pod)
  if (scheduling === undefined || workload === undefined || !hasMembers(workload)) return []
  const { ready } = workloadHealth(facts, workload)
  const other = ready.find((one) => one !== pod)
  if (other === undefined || !ready.includes(pod)) return []
  return servicesOf(pod, scheduling.services).filter((service) => {
    const role = Object.entries(service.spec?.selector ?? {}).filter(
      ([key, value]) => other.metadata.labels?.[key] !== value,
    )
    if (role.length === 0 || namesMember(service, pod) || role.some(([, value]) => OF_REPLICAS.test(value)))
      return false
    return podsOfService(facts, service).filter(isEndpoint).length === 1
  })
}

export const isPrimary = (facts: RunFacts, pod: TrimmedPod): boolean => primaryServices(facts, pod).length > 0
