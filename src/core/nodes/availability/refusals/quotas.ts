/** Predicts whether a ResourceQuota would refuse the replacement of a pod. */

import type { ResourceQuota } from '../../../../api/builtin/core.ts'
import type { TrimmedContainer, TrimmedPod } from '../../../../api/builtin/pod.ts'
import { quantityOf } from '../../../../api/quantity.ts'
import type { KubeObject } from '../../../../api/resource.ts'
import { selectorMatches } from '../../../../base/label-selector.ts'
import { memoize } from '../../../../base/memoize.ts'
import type { SchedulingFacts } from '../../../placement/model.ts'
import { amountOf, requestsOf } from '../../../placement/requests.ts'
import { nameWithKind } from '../workloads.ts'

const byNamespace = memoize((objects: readonly KubeObject[]) =>
  Map.groupBy(objects, ({ metadata }) => metadata.namespace),
)

/** Returns the objects that are in the same namespace as the second argument. */
export const inNamespace = <T extends KubeObject>(objects: readonly T[] | undefined, { metadata }: KubeObject): T[] =>
  ((objects && byNamespace(objects).get(metadata.namespace)) ?? []) as T[]

export const containersOf = ({ spec }: Pick<TrimmedPod, 'spec'>): TrimmedContainer[] => [
  ...(spec?.initContainers ?? []),
  ...(spec?.containers ?? []),
]

type Side = 'requests' | 'limits'

/** Splits a key of a ResourceQuota's `hard`, such as `limits.cpu`, into `requests` or `limits` and the resource name. */
const parseKey = (key: string): [Side, string] => [
  key.startsWith('limits.') ? 'limits' : 'requests',
  key.replace(/^(requests|limits)\./, ''),
]

function isCharged(pod: TrimmedPod, key: string): boolean {
  const [side, resource] = parseKey(key)
  return (
    key === 'pods' ||
    key === 'count/pods' ||
    [pod.spec, ...containersOf(pod)].some((one) => quantityOf(one?.resources?.[side]?.[resource]) > 0)
  )
}

/**
 * Returns true if the quota's scopes select the pod. Scopes other than those below are treated as absent from the pod,
 * so a quota that requires one blocks nothing.
 */
function isInScope({ spec = {} }: ResourceQuota, pod: TrimmedPod): boolean {
  const { activeDeadlineSeconds, priorityClassName } = pod.spec ?? {}
  const isBestEffort = !['cpu', 'memory', 'limits.cpu', 'limits.memory'].some((key) => isCharged(pod, key))
  const matchExpressions = [
    ...(spec.scopes ?? []).map((key) => ({ key, operator: 'Exists' })),
    ...(spec.scopeSelector?.matchExpressions ?? []).map(({ scopeName, ...rule }) => ({ ...rule, key: scopeName })),
  ]
  return selectorMatches(
    { matchExpressions },
    {
      [activeDeadlineSeconds === undefined ? 'NotTerminating' : 'Terminating']: '',
      [isBestEffort ? 'BestEffort' : 'NotBestEffort']: '',
      ...(priorityClassName && { PriorityClass: priorityClassName }),
    },
  )
}

/**
 * Returns true if the pod lacks a CPU or memory value that the quota `key` requires. Every container must state it,
 * unless pod-level resources or a LimitRange default do.
 */
function isUnstated({ limitRanges }: SchedulingFacts, pod: TrimmedPod, key: string): boolean {
  const [side, resource] = parseKey(key)
  if (!['cpu', 'memory'].includes(resource) || limitRanges === undefined || pod.spec?.resources) return false
  if (containersOf(pod).every(({ resources }) => resources?.[side]?.[resource] !== undefined)) return false
  return !inNamespace(limitRanges, pod)
    .flatMap(({ spec }) => spec?.limits ?? [])
    .some((limit) => (side === 'limits' ? limit.default : { ...limit.default, ...limit.defaultRequest })?.[resource])
}

const quotasOf = (scheduling: SchedulingFacts | undefined, pod: TrimmedPod): ResourceQuota[] =>
  inNamespace(scheduling?.quotas, pod).filter((quota) => isInScope(quota, pod))

/** Returns the name of a ResourceQuota that has no room for a second copy of this pod, if there is one. */
export function fullQuota(scheduling: SchedulingFacts | undefined, pod: TrimmedPod): string | undefined {
  const full = quotasOf(scheduling, pod).find(({ status: { hard = {}, used = {} } = {} }) =>
    Object.keys(hard).some((key) => {
      const [side, resource] = parseKey(key === 'count/pods' ? 'pods' : key)
      const needed = requestsOf(pod, side).get(resource) ?? 0
      return needed > 0 && amountOf(resource, used[key]) + needed > amountOf(resource, hard[key])
    }),
  )
  return full && nameWithKind('ResourceQuota', full)
}

/**
 * Returns why a ResourceQuota would refuse the pod's replacement, if one would. A quota that is merely full admits it,
 * because the eviction frees what it needs.
 */
export function quotaRefusal(scheduling: SchedulingFacts, pod: TrimmedPod): string | undefined {
  for (const quota of quotasOf(scheduling, pod)) {
    const { hard = {}, used = {} } = quota.status ?? {}
    const name = nameWithKind('ResourceQuota', quota)
    const unstated = Object.keys(hard).filter((key) => isUnstated(scheduling, pod, key))
    if (unstated.length > 0)
      return `${name} requires ${unstated.join(', ')} in every container: set that, or add a LimitRange with a default`
    const over = Object.keys(hard).find((key) => quantityOf(used[key]) > quantityOf(hard[key]) && isCharged(pod, key))
    if (over !== undefined) return `${name} is overdrawn (${over}: ${used[over]} of ${hard[over]}): raise it`
  }
  return undefined
}
