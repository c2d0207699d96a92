/** Whether a ResourceQuota would refuse the successor of a pod, once the pod itself no longer counts. */

import type { ResourceQuota } from '../../../api/builtin/core.ts'
import type { TrimmedContainer, TrimmedPod } from '../../../api/builtin/pod.ts'
import { selectorMatches } from '../../../api/label-selector.ts'
import { quantityOf } from '../../../api/quantity.ts'
import { memoize } from '../../../base/memoize.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { nameWithKind } from './workloads.ts'

const inNamespace = memoize((quotas: readonly ResourceQuota[]) =>
  Map.groupBy(quotas, ({ metadata }) => metadata.namespace),
)

const containersOf = ({ spec }: TrimmedPod): TrimmedContainer[] => [
  ...(spec?.initContainers ?? []),
  ...(spec?.containers ?? []),
]

type Side = 'requests' | 'limits'

/** Splits a key of `hard`, such as `limits.cpu`. */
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

/** A scope that is not listed here selects no pod, so its quota blocks nothing. */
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

/** Under a quota of CPU or memory, every container must state it, unless the pod as a whole or a LimitRange does. */
function isUnstated({ limitRanges }: SchedulingFacts, pod: TrimmedPod, key: string): boolean {
  const [side, resource] = parseKey(key)
  if (!['cpu', 'memory'].includes(resource) || limitRanges === undefined || pod.spec?.resources) return false
  if (containersOf(pod).every(({ resources }) => resources?.[side]?.[resource] !== undefined)) return false
  return !limitRanges
    .flatMap(({ metadata, spec }) => (metadata.namespace === pod.metadata.namespace && spec?.limits) || [])
    .some((limit) => (side === 'limits' ? limit.default : { ...limit.default, ...limit.defaultRequest })?.[resource])
}

/** A quota that is only full admits the successor, because the eviction frees what it needs. */
export function quotaRefusal(scheduling: SchedulingFacts, pod: TrimmedPod): string | undefined {
  const quotas = (scheduling.quotas && inNamespace(scheduling.quotas).get(pod.metadata.namespace)) ?? []
  for (const quota of quotas.filter((one) => isInScope(one, pod))) {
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
