/** Finds the Services that select a pod, and the pods that a Service selects. */
import type { Service } from '../../api/builtin/core.ts'
import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { labelsMatch } from '../../base/label-selector.ts'
import { memoize } from '../../base/memoize.ts'
import type { SchedulingFacts } from '../placement/model.ts'
import { append } from '../placement/pod-index.ts'
import { podsByController } from './pod.ts'

const NO_SERVICES: readonly Service[] = []

/** Indexes the Services by namespace and one label of their selector, so that a pod is not matched against every Service. */
const byLabel = memoize((services: readonly Service[]) =>
  Map.groupBy(services, ({ metadata, spec }) => `${metadata.namespace}/${Object.entries(spec?.selector ?? {}).at(-1)}`),
)

export function servicesOf({ metadata: { namespace, labels } }: TrimmedPod, services = NO_SERVICES): Service[] {
  return Object.entries(labels ?? {})
    .flatMap((label) => byLabel(services).get(`${namespace}/${label}`) ?? [])
    .filter(({ spec }) => labelsMatch(spec?.selector, labels))
}

/**
 * Groups the pods of one controller by the Services that select them. Consecutive replicas that share one labels object
 * are matched only once.
 */
const selectionsBy = memoize((services: readonly Service[]) =>
  memoize((own: readonly TrimmedPod[]): (readonly [Service, readonly TrimmedPod[]])[] => {
    const selected = new Map<Service, TrimmedPod[]>()
    let last: { readonly metadata: TrimmedPod['metadata']; readonly services: Service[] } | undefined
    for (const pod of own) {
      const { metadata } = pod
      const isAlike = last?.metadata.labels === metadata.labels && last?.metadata.namespace === metadata.namespace
      last = (isAlike && last) || { metadata, services: servicesOf(pod, services) }
      for (const service of last.services) append(selected, service, pod)
    }
    return [...selected].map(([service, pods]) => [service, pods.length === own.length ? own : pods])
  }),
)

export const podsByService = memoize(({ pods, services = NO_SERVICES }: SchedulingFacts) => {
  const index = new Map<Service, readonly TrimmedPod[]>()
  const selectionsOf = selectionsBy(services)
  for (const own of podsByController(pods).values())
    for (const [service, selected] of selectionsOf(own))
      index.set(service, index.get(service)?.concat(selected) ?? selected)
  return index
})
