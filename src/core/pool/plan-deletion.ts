/**
 * Plans the deletion of a pool. Nothing is created, and unused members are recycled. Leased members stay until their
 * leases end, and quarantined ones until their quarantine ends. The finalizer is removed when no member is left.
 */
import { Finalizer } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import type { PoolFacts, RuleOutcome } from './facts.ts'
import { recycle } from './recycle.ts'
import { isStaying } from './snapshots/gather.ts'

export function deletionOutcome({ by, withdrawn, members, claimed, observed, snapshots }: PoolFacts): RuleOutcome {
  const ours = observed.pool.metadata.finalizers?.includes(Finalizer.poolCleanup) ?? false
  if (members.length + snapshots.goldens.length === 0)
    return { actions: ours && observed.expectationsMet ? [{ kind: 'RemoveFinalizer' }] : [] }
  const idle = [
    ...by.ready,
    ...withdrawn,
    ...by.creating,
    ...by.unhealthy,
    ...snapshots.goldens.filter(isStaying),
  ].filter((member) => !claimed.has(member.uid) && member.unmanaged === undefined)
  return recycle(idle, () => ({
    reason: 'pool_deleted',
    cause: Reason.PoolDeleting,
    message: 'The pool is being deleted: recycling',
  }))
}
