/**
 * The drifted-creating rule recycles a member that is still Creating from an outdated template. It does so regardless
 * of `maxRecycling`, `minReadyDuringUpgrade` or a pause, but not during a backoff. This makes a rollback fast, and
 * keeps a bad template from blocking a later good one. Members of the revision that a fallback or a pause serves are
 * exempt, and stay so after its end while leases wait for them.
 */
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import { type PoolRule, remaining } from '../facts.ts'
import { recycle } from '../recycle.ts'

/** The log message for this recycle. */
const DRIFTED_CREATING = 'Drifted Creating: recycling without waiting for timeout'

export const driftedCreatingRule: PoolRule = {
  name: 'drifted-creating',
  inBackoff: false,
  unseenWrites: true,
  apply(facts, planned) {
    const drifted = remaining(facts.by.creating, planned).filter(
      (member) => member.drifted && !member.fallback && !member.isAwaited,
    )
    return recycle(drifted, () => ({ reason: 'spec_drift', cause: Reason.DriftedCreating, message: DRIFTED_CREATING }))
  },
}
