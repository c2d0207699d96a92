/** Copies a guest's PodDisruptionBudget to the host, so that it also applies when the host's nodes are drained. */
import { DISRUPTION_BUDGETS, type DisruptionBudget } from '../../api/builtin/policy.ts'
import { hostSelector } from './labels.ts'
import { type HostPlace, hostMetadata } from './names.ts'
import { isHostCopy, type Pair, type Plan, removeFromHost } from './plan.ts'

export function planBudget({ guest, host }: Pair<DisruptionBudget>, place: HostPlace): Plan {
  if (guest?.spec.selector === undefined || (host !== undefined && !isHostCopy(host, guest))) {
    return { actions: removeFromHost(DISRUPTION_BUDGETS, host) }
  }
  const minAvailable = minAvailableOf(guest)
  const { selector, unhealthyPodEvictionPolicy } = guest.spec
  const spec = {
    selector: hostSelector([guest.metadata.namespace ?? ''], selector),
    minAvailable,
    unhealthyPodEvictionPolicy,
  }
  const write = { side: 'host', type: DISRUPTION_BUDGETS } as const
  if (host !== undefined) return { actions: [{ ...write, kind: 'Patch', object: host, spec }] }
  const object = { metadata: hostMetadata(guest, place), spec }
  return { actions: [{ ...write, kind: 'Create', object }] }
}

/** A `minAvailable` that exceeds the pods any guest can have, so that the host allows no eviction. */
const ALL_PODS = 1_000_000

/**
 * Returns the absolute `minAvailable` for the host's copy of a budget. A percentage or `maxUnavailable` depends on the
 * scale of the pods' owners, which only the guest knows, so the guest's `desiredHealthy` is used. While the guest has
 * not computed that, it allows no eviction, and neither does the copy.
 */
function minAvailableOf({ metadata, spec, status }: DisruptionBudget): number {
  if (typeof spec.minAvailable === 'number') return spec.minAvailable
  const { observedGeneration = 0, expectedPods = 0, desiredHealthy = 0, conditions } = status ?? {}
  const hasFailed = conditions?.some(({ reason }) => reason === 'SyncFailed')
  return observedGeneration < (metadata.generation ?? 1) || expectedPods === 0 || hasFailed ? ALL_PODS : desiredHealthy
}
