/** A PodDisruptionBudget of the guest also holds against the host's drains. */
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

/** More pods than a guest can have, so the host allows no eviction. */
const ALL_PODS = 1_000_000

/**
 * A percentage or `maxUnavailable` needs the scale of the pods' owners, which only the guest knows. While it does not know it,
 * the guest allows no eviction, and its `desiredHealthy` means nothing.
 */
function minAvailableOf({ metadata, spec, status }: DisruptionBudget): number {
  if (typeof spec.minAvailable === 'number') return spec.minAvailable
  const { observedGeneration = 0, expectedPods = 0, desiredHealthy = 0, conditions } = status ?? {}
  const hasFailed = conditions?.some(({ reason }) => reason === 'SyncFailed')
  return observedGeneration < (metadata.generation ?? 1) || expectedPods === 0 || hasFailed ? ALL_PODS : desiredHealthy
}
