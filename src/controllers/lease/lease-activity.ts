/**
 * Tracks the last activity of each lease with an idle timeout on this process's clock, because the stored timestamp comes
 * from another clock. The idle timer restarts after any period in which activity could not be recorded (before startup, or
 * while the API server was down), and when `idleTimeout` changes.
 */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { Informer } from '../../kube/cache/informer.ts'
import type { Clock } from '../../kube/clock.ts'

export interface LeaseActivity {
  /** Epoch milliseconds; undefined without an idle timeout. Also records any new activity in `lease`. */
  heardAt(lease: ClusterLease): number | undefined
  /** Activity may go unrecorded from now on. */
  interrupted(): void
  /** Activity can be recorded again. Has no effect unless `interrupted` was called. */
  resumed(): void
}

interface ActivityRecord {
  readonly sign: string
  /** Monotonic: a clock that is set forward makes nobody idle. */
  readonly at: number
}

export function followLeaseActivity(leases: Pick<Informer<ClusterLease>, 'on'>, clock: Clock): LeaseActivity {
  const heard = new Map<string, ActivityRecord>()
  let isInterrupted = false
  const heardAt = (lease: ClusterLease): number | undefined => {
    const { uid } = lease.metadata
    const { idleTimeout } = lease.spec
    if (idleTimeout === undefined) {
      heard.delete(uid)
      return undefined
    }
    const sign = [idleTimeout, lease.status?.boundAt, lease.status?.lastHeartbeat].join()
    const before = heard.get(uid)
    const at = before?.sign === sign ? before.at : clock.monotonic()
    heard.set(uid, { sign, at })
    return clock.now() - (clock.monotonic() - at)
  }
  leases.on(({ type, object }) => {
    if (type === 'DELETED') heard.delete(object.metadata.uid)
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
      for (const [uid, { sign }] of heard) heard.set(uid, { sign, at: clock.monotonic() })
    },
  }
}
