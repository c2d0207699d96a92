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

interface LastWrite {
  readonly at: number
  /** The lease's moment within each period of `MAX_DELAY_MS`. */
  readonly slotMs: number
}

export function createQueueStatusThrottle(clock: Pick<Clock, 'monotonic'>): QueueStatusThrottle {
  const written = new Map<string, LastWrite>()
  let slots = 0
  return {
    holdMs(lease, planned) {
      const last = written.get(lease.metadata.uid)
      if (last === undefined || !isMinorUpdate(lease, planned)) return 0
      return Math.max(0, dueAt(last, planned.queuePosition) - clock.monotonic())
    },
    recordWrite: ({ metadata }) => {
      const slotMs = written.get(metadata.uid)?.slotMs ?? (slots++ * PER_PLACE_MS) % MAX_DELAY_MS
      written.set(metadata.uid, { at: clock.monotonic(), slotMs })
    },
    forget: (uid) => {
      written.delete(uid)
    },
  }
}

/**
 * Returns when a lease may be written next. Leases at the longest delay each have their own moment in every period of
 * that length. Otherwise hundreds of requests that came together would be written together, and delay bindings.
 */
function dueAt({ at, slotMs }: LastWrite, position: number): number {
  const pause = (position - FIRST) * PER_PLACE_MS
  if (pause < MAX_DELAY_MS) return at + pause
  return slotMs + (Math.floor((at - slotMs) / MAX_DELAY_MS) + 1) * MAX_DELAY_MS
}

/**
 * Reports whether an update may be throttled. A worse position is written at once, except far back in the queue, where
 * every request that joins further ahead would otherwise cause hundreds of writes.
 */
function isMinorUpdate(lease: ClusterLease, planned: LeaseStatus): boolean {
  const waits = isQueued(lease) && planned.phase === 'Pending' && planned.binding === undefined
  const recorded = lease.status?.queuePosition ?? 0
  return waits && (planned.queuePosition <= recorded || recorded > FAR_BACK)
}
