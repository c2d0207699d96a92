/**
 * Computes how many outdated members of a pool may be recycled now. The budget is computed from the members that each
 * reconcile observes, never from what an earlier reconcile planned.
 */

export interface Budget {
  /** The number of members that can serve leases now. */
  readonly available: number
  /** The number of available members that must remain after recycling. */
  readonly floor: number
  /** The maximum number of members being recycled at once. */
  readonly limit: number
  /** The number of members that are already being recycled. */
  readonly inFlight: number
}

type BudgetVerdict = { readonly allowed: number; readonly heldBy: 'limit' | 'floor' | 'none' }

/** Returns how many of the `wanted` members may be recycled now, and what holds back the rest. */
export function spend(budget: Budget, wanted: number): BudgetVerdict {
  const byLimit = Math.max(0, budget.limit - budget.inFlight)
  const byFloor = Math.max(0, budget.available - budget.floor)
  const allowed = Math.min(wanted, byLimit, byFloor)
  if (allowed === wanted) return { allowed, heldBy: 'none' }
  return { allowed, heldBy: byFloor < byLimit ? 'floor' : 'limit' }
}
