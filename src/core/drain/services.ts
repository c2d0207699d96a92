/** Which Services select a pod. */
import type { Service } from '../../api/builtin/core.ts'
import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { labelsMatch } from '../../api/label-selector.ts'
import { memoize } from '../../base/memoize.ts'
import type { SchedulingFacts } from '../placement/model.ts'
import { append } from '../placement/pod-index.ts'

const NO_SERVICES: readonly Service[] = []

/** Each Service under its namespace and one label that it requires, so that a pod is not matched against all of them. */
const byLabel = memoize((services: readonly Service[]) =>
  Map.groupBy(services, ({ metadata, spec }) => `${metadata.namespace}/${Object.entries(spec?.selector ?? {}).at(-1)}`),
)

export function servicesOf({ metadata: { namespace, labels } }: TrimmedPod, services = NO_SERVICES): Service[] {
  return Object.entries(labels ?? {})
    .flatMap((label) => byLabel(services).get(`${namespace}/${label}`) ?? [])
    .filter(({ spec }) => labelsMatch(spec?.selector, labels))
}

/** Replicas share one object for their labels, so each is matched once. */
export const podsByService = memoize(({ pods, services }: SchedulingFacts) => {
  const index = new Map<Service, TrimmedPod[]>()
  const alike = [...Map.groupBy(pods, ({ metadata }) => metadata.labels).values()].flatMap((replicas) => [
    ...Map.groupBy(replicas, ({ metadata }) => metadata.namespace).values(),
  ])
  for (const own of alike)
    for (const service of own.slice(0, 1).flatMap((pod) => servicesOf(pod, services)))
      for (const pod of own) append(index, service, pod)
  return index
})
