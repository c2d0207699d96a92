/** Tracks the open proxy requests of each lease, and closes them when the lease expires or a cache event shows that it is unusable. */
import type { Clock } from '../../kube/clock.ts'

interface ConnectSession {
  /** Closes the connections to the client and to the cluster immediately. */
  cut(): void
  /** Reports whether the session was opened with a token that the lease has replaced since. */
  isReplaced?(): boolean
}

interface SessionWatch {
  /** Returns the time at which the lease stops being usable, in epoch milliseconds, or undefined if it is not usable now. */
  usableUntil(leaseName: string): number | undefined
  /** Called whenever a check finds the lease unusable, so that the connections to its cluster can be closed. */
  onEnded(leaseName: string): void
}

export interface ConnectSessions {
  open(leaseName: string, session: ConnectSession): () => void
  /**
   * Closes a lease's sessions if the lease is unusable, and otherwise resets their expiry timer. Call it on each cache
   * event of the lease.
   */
  review(leaseName: string): void
  /** Closes the sessions of a lease whose token has been replaced. Call it on each cache event of the lease's token. */
  reviewToken(leaseName: string): void
  /** Closes the open sessions of all leases. */
  closeAll(): void
  readonly size: number
}

interface Entry {
  readonly sessions: Set<ConnectSession>
  cancelTimer: () => void
}

export function createConnectSessions(clock: Clock, watch: SessionWatch): ConnectSessions {
  const entries = new Map<string, Entry>()

  const cut = (leaseName: string, entry: Entry): void => {
    entry.cancelTimer()
    entries.delete(leaseName)
    for (const session of [...entry.sessions]) session.cut()
  }

  const review = (leaseName: string): void => {
    const entry = entries.get(leaseName)
    const until = watch.usableUntil(leaseName)
    if (until === undefined) {
      if (entry !== undefined) cut(leaseName, entry)
      watch.onEnded(leaseName)
      return
    }
    if (entry === undefined) return
    entry.cancelTimer()
    entry.cancelTimer = clock.setTimer(Math.max(0, until - clock.now()) + 1, () => review(leaseName))
  }

  return {
    open(leaseName, session) {
      let entry = entries.get(leaseName)
      if (entry === undefined) {
        entry = { sessions: new Set(), cancelTimer: () => undefined }
        entries.set(leaseName, entry)
        entry.sessions.add(session)
        review(leaseName)
      } else {
        entry.sessions.add(session)
      }
      // The token may have been replaced while the request was being authorized.
      if (session.isReplaced?.()) session.cut()
      const opened = entry
      return () => {
        opened.sessions.delete(session)
        if (opened.sessions.size > 0 || entries.get(leaseName) !== opened) return
        opened.cancelTimer()
        entries.delete(leaseName)
      }
    },
    review,
    reviewToken(leaseName) {
      for (const session of [...(entries.get(leaseName)?.sessions ?? [])]) if (session.isReplaced?.()) session.cut()
    },
    closeAll() {
      for (const [leaseName, entry] of [...entries]) cut(leaseName, entry)
    },
    get size() {
      return [...entries.values()].reduce((sum, entry) => sum + entry.sessions.size, 0)
    },
  }
}
