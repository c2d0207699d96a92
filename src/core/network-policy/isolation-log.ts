/**
 * Keeps the policies and the dropped packets of each isolated pod, for the diagnostics of a failed job. An entry outlives
 * its pod, because a test often deletes its objects before it ends.
 */
import type { IsolatedPod } from '../../api/node-api.ts'
import type { DropCount, FilterPlan } from './plan-filter.ts'
import type { PodEndpoint } from './policies.ts'

/** The entries by `namespace/name`, from the oldest to the newest. */
export type IsolationLog = ReadonlyMap<string, IsolatedPod>

const MAX_PODS = 1000
const NOTHING = { ingress: 0, dns: 0, egress: 0 }

const keyOf = ({ namespace, name }: PodEndpoint): string => `${namespace}/${name}`
const hasDrops = ({ dropped }: IsolatedPod): boolean => Object.values(dropped).some((packets) => packets > 0)

/** Notes the policies of a node's pods. A pod that has lost packets also keeps the policies that it had before. */
export function withPolicies(log: IsolationLog, { pods }: FilterPlan): IsolationLog {
  const next = new Map(log)
  for (const { pod, policies } of pods) {
    const key = keyOf(pod)
    const earlier = next.get(key)
    next.delete(key)
    if (earlier && hasDrops(earlier))
      next.set(key, { ...earlier, policies: [...new Set([...earlier.policies, ...policies])] })
    else if (policies.length > 0) next.set(key, { pod: key, policies, dropped: NOTHING })
  }
  return new Map([...next].slice(-MAX_PODS))
}

/** Adds the packets that the rules of `plan` have dropped. The plan says which pod had an address at that time. */
export function withDrops(log: IsolationLog, plan: FilterPlan, counts: readonly DropCount[]): IsolationLog {
  const next = new Map(log)
  for (const { address, kind, packets } of counts) {
    const owner = plan.pods.find(({ pod }) => pod.address === address)
    const entry = owner && next.get(keyOf(owner.pod))
    if (entry) next.set(entry.pod, { ...entry, dropped: { ...entry.dropped, [kind]: entry.dropped[kind] + packets } })
  }
  return next
}
