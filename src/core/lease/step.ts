/** What one stage of a lease plan returns. */
import type { LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import type { Note } from '../plan.ts'
import type { LeaseAction } from './action.ts'
import { endedStatus, type LeaseCause } from './lease-status.ts'
import type { LeaseObserved } from './observed.ts'

export interface LeaseStep {
  readonly actions?: readonly LeaseAction[]
  readonly notes?: readonly Note[]
  /** The lease's new status. If it is absent, the status stays unchanged. */
  readonly status?: LeaseStatus
  /** The times at which to reconcile again, because something may change then without a watch event. */
  readonly wakeAt?: readonly (number | undefined)[]
}

export const leaseNote = (cause: LeaseCause, level: Note['level'] = 'Info'): Note => ({ ...cause, level })

/** Returns the step that ends the lease. The cleanup happens in the next reconcile. */
export const end = (
  observed: LeaseObserved,
  phase: 'Released' | 'Expired',
  cause: LeaseCause,
  now: number,
): LeaseStep => ({
  status: endedStatus(observed.lease, phase, cause, now),
  notes: [leaseNote(cause)],
})
