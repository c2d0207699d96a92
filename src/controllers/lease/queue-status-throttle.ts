/**
 * Throttles status updates of queued leases. Every member change can alter the wait reason of the whole queue, which would
 * cost hundreds of writes. The first few leases are updated at once, the others less often the further back they are.
 */
import type { ClusterLease, LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import { isQueued } from '../../core/lease/queue.ts'
import type { Clock } from '../../kube/clock.ts'

export interface QueueStatusThrottle {
  /** Returns how many milliseconds this status must wait before it is written. */
  holdMs(lease: ClusterLease, planned: LeaseStatus): number
  recordWrite(lease: ClusterLease): void
  forget(uid: string): void
}

/** Leases up to this position are never throttled. */
const FIRST = 3
const FAR_BACK = 100
const PER_PLACE_MS = 100
const MAX_DELAY_MS = 30_000

export function createQueueStatusThrottle(clock: Pick<Clock, 'monotonic'>): QueueStatusThrottle {
  const writtenAt = new Map<string, number>()
  return {
    holdMs(lease, planned) {
      const at = writtenAt.get(lease.metadata.uid)
      if (at === undefined || !isMinorUpdate(lease, planned)) return 0
      return Math.max(0, at + pauseOf(planned.queuePosition) - clock.monotonic())
    },
    recordWrite: ({ metadata }) => {
      writtenAt.set(metadata.uid, clock.monotonic())
    },
    forget: (uid) => {
      writtenAt.delete(uid)
    },
  }
}

const pauseOf = (position: number): number =>
  position <= FIRST ? 0 : Math.min(MAX_DELAY_MS, (position - FIRST) * PER_PLACE_MS)

/**
 * Reports whether an update may be throttled. A worse position is written at once, except far back in the queue, where
 * every request that joins further ahead would otherwise cause hundreds of writes.
 */
function isMinorUpdate(lease: ClusterLease, planned: LeaseStatus): boolean {
  const waits = isQueued(lease) && planned.phase === 'Pending' && planned.binding === undefined
  const recorded = lease.status?.queuePosition ?? 0
  return waits && (planned.queuePosition <= recorded || recorded > FAR_BACK)
}
