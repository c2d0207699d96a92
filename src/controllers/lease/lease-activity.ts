/**
 * Tracks the last activity of each lease with an idle timeout or a waiting client on this process's clock, because the stored timestamp comes
 * from another clock. The idle timer restarts after any period in which activity could not be recorded (before startup, or
 * while the API server was down), and when `idleTimeout` changes.
 */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { idleTimeoutOf, isUncollected } from '../../core/lease/idle.ts'
import { isPending } from '../../core/lease/lease-state.ts'
import type { Informer } from '../../kube/cache/informer.ts'
import type { Clock } from '../../kube/clock.ts'

export interface LeaseActivity {
  /** Records any new activity in `lease`, and returns the last one in epoch milliseconds. Returns undefined if the lease is not tracked. */
  heardAt(lease: ClusterLease): number | undefined
  /** Records that lease activity may be missed from now on, for example because the API server is unreachable. */
  interrupted(): void
  /** Restarts the idle timers of all leases after an interruption. It has no effect unless `interrupted` was called. */
  resumed(): void
}

interface ActivityRecord {
  /** The fields whose change counts as activity. */
  readonly fingerprint: string
  /** The time of the last activity. It is monotonic, so that setting the clock forward does not make a lease idle. */
  readonly at: number
}

export function followLeaseActivity(leases: Pick<Informer<ClusterLease>, 'on'>, clock: Clock): LeaseActivity {
  const records = new Map<string, ActivityRecord>()
  let isInterrupted = false
  const heardAt = (lease: ClusterLease): number | undefined => {
    const { uid } = lease.metadata
    const idleTimeout = idleTimeoutOf(lease)
    if (
      idleTimeout === undefined &&
      !(lease.spec.awaited !== undefined && (isPending(lease) || isUncollected(lease)))
    ) {
      records.delete(uid)
      return undefined
    }
    const fingerprint = [idleTimeout, lease.status?.boundAt, lease.status?.lastHeartbeat].join()
    const before = records.get(uid)
    const at = before?.fingerprint === fingerprint ? before.at : clock.monotonic()
    records.set(uid, { fingerprint, at })
    return clock.now() - (clock.monotonic() - at)
  }
  leases.on(({ type, object }) => {
    if (type === 'DELETED') records.delete(object.metadata.uid)
    else heardAt(object)
  })
  return {
    heardAt,
    interrupted() {
      isInterrupted = true
    },
    resumed() {
      if (!isInterrupted) return
      isInterrupted = false
      for (const [uid, { fingerprint }] of records) records.set(uid, { fingerprint, at: clock.monotonic() })
    },
  }
}
