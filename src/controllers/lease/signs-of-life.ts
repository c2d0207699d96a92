/**
 * When this process heard of the last sign of life of each lease that may end for want of use, by its own clock: the moment in
 * the lease is that of another clock. Where nobody could be heard (before we started, while the API server was away) nobody was
 * idle either, so the time counts anew from then on; so it does when `idleTimeout` is set or changed.
 */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { Clock } from '../../kube/clock.ts'
import type { Informer } from '../../kube/informer.ts'

export interface SignsOfLife {
  /** Epoch milliseconds; undefined: the lease has no idle timeout. What is new in the lease is heard of by asking. */
  heardAt(lease: ClusterLease): number | undefined
  /** From now on signs of life may be lost. */
  interrupted(): void
  /** Whoever is there can be heard again. Without an interruption before, it means nothing. */
  resumed(): void
}

interface Heard {
  readonly sign: string
  /** Monotonic: a clock that is set forward makes nobody idle. */
  readonly at: number
}

export function followSignsOfLife(leases: Pick<Informer<ClusterLease>, 'on'>, clock: Clock): SignsOfLife {
  const heard = new Map<string, Heard>()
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
