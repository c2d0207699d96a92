/** A PodDisruptionBudget of the guest also holds against the host's drains. */
import { DISRUPTION_BUDGETS, type DisruptionBudget } from '../../api/builtin/policy.ts'
import { hostSelector } from './labels.ts'
import { type HostPlace, hostMetadata } from './names.ts'
import { isTwin, NOTHING, type Pair, type Plan, removeFromHost } from './plan.ts'

export function planBudget({ guest, host }: Pair<DisruptionBudget>, place: HostPlace): Plan {
  if (guest?.spec.selector === undefined || (host !== undefined && !isTwin(host, guest))) {
    return { actions: removeFromHost(DISRUPTION_BUDGETS, host) }
  }
  const minAvailable = minAvailableOf(guest)
  if (minAvailable === undefined) return NOTHING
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

/** A percentage or `maxUnavailable` needs the scale of the pods' owners, which only the guest knows. */
function minAvailableOf({ metadata, spec, status }: DisruptionBudget): number | undefined {
  if (typeof spec.minAvailable === 'number') return spec.minAvailable
  return (status?.observedGeneration ?? 0) < (metadata.generation ?? 1) ? undefined : status?.desiredHealthy
}
