/**
 * Returns why the API server would reject new pods of the workload's template, if it would. The running pods cannot be
 * checked instead, because admission gave them the defaults that applied when they were created.
 */

import type { LimitRange } from '../../../../api/builtin/core.ts'
import type { LimitRangeItem } from '../../../../api/builtin/generated/types.ts'
import type { TrimmedContainer } from '../../../../api/builtin/pod.ts'
import { quantityOf } from '../../../../api/quantity.ts'
import type { KubeObject } from '../../../../api/resource.ts'
import type { SchedulingFacts } from '../../../placement/model.ts'
import { amountOf } from '../../../placement/requests.ts'
import { nameWithKind, type Workload } from '../workloads.ts'
import { containersOf, inNamespace } from './quotas.ts'

export function templateRefusal(scheduling: SchedulingFacts, { object }: Workload): string | undefined {
  const spec = object?.spec.template?.spec
  if (object === undefined || spec === undefined) return undefined
  // The `system-` PriorityClasses are not checked, because the API server recreates them.
  const priority = spec.priorityClassName?.startsWith('system-') ? undefined : spec.priorityClassName
  return (
    missingClass('PriorityClass', priority, scheduling.priorityClasses) ??
    missingClass('RuntimeClass', spec.runtimeClassName, scheduling.runtimeClasses) ??
    limitRefusal(inNamespace(scheduling.limitRanges, object), containersOf({ spec }))
  )
}

const missingClass = (
  kind: string,
  name: string | undefined,
  known: readonly KubeObject[] | undefined,
): string | undefined =>
  name && known?.every(({ metadata }) => metadata.name !== name)
    ? `the ${kind} ${name} does not exist: create it`
    : undefined

function limitRefusal(ranges: readonly LimitRange[], containers: readonly TrimmedContainer[]): string | undefined {
  for (const range of ranges) {
    const item = range.spec?.limits?.find(({ type }) => type === 'Container')
    if (item === undefined) continue
    // Default limits are ignored if there are several LimitRanges, because Kubernetes does not define which of them supplies the defaults.
    const [violation] = containers.flatMap((one) =>
      violations(ranges.length > 1 ? { ...item, default: {} } : item, one),
    )
    if (violation !== undefined)
      return `${nameWithKind('LimitRange', range)} ${violation}: change it or the pod template`
  }
  return undefined
}

/** Returns the bounds of a LimitRange that the container violates. As in Kubernetes, a limit without a request is also the request. */
const violations = (item: LimitRangeItem, { resources }: TrimmedContainer): string[] =>
  Object.entries({ ...resources?.limits, ...resources?.requests }).flatMap(
    ([name, request]) =>
      violatedBound(item, name, [request, resources?.limits?.[name] ?? item.default?.[name] ?? request]) ?? [],
  )

function violatedBound(item: LimitRangeItem, name: string, [request, limit]: [string, string]): string | undefined {
  const min = item.min?.[name]
  const max = item.max?.[name]
  const ratio = item.maxLimitRequestRatio?.[name]
  const amount = (quantity: string): number => amountOf(name, quantity)
  if (min && amount(request) < amount(min)) return `requires at least ${min} of ${name}, not ${request}`
  if (max && amount(limit) > amount(max)) return `allows at most ${max} of ${name}, not ${limit}`
  if (amount(request) > amount(limit)) return `limits ${name} to ${limit}, which is below the request of ${request}`
  return ratio && amount(limit) > Math.ceil(amount(request) * quantityOf(ratio))
    ? `allows a ${name} limit of ${ratio} times the request`
    : undefined
}
