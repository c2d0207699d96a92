/**
 * Keeps this replica's state for admitting one caller's leases under its quota. The caller's admission record is a
 * ConfigMap that lists the leases that were admitted but may not exist yet. A decision uses one of two readings:
 *
 * - `known` uses the record that this replica last wrote, and the cached leases. If another replica has admitted a
 *   lease since, the next write of the record fails. The cache must have caught up with the last list of leases, so
 *   that a lease that it lacks is either in the record or deleted.
 * - `fresh` reads the record and then the leases from the API server.
 *
 * An entry leaves the record once its lease has been seen, rejected or deleted. A lease counts as deleted if the cache
 * lacks it after passing the resourceVersion of its creation. A `known` reading can count too many leases but never too
 * few, so it may admit a request but not reject one.
 */
import type { ClusterLease } from '../../../api/v1alpha1/cluster-lease.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import type { AdmissionEntry } from '../../../core/lease/admission/decide.ts'
import { compareResourceVersions } from '../../../kube/cache/resource-version.ts'
import { type AdmissionRecord, ENTRY_TTL_MS } from './admission-record.ts'

/** The outcome of creating an admitted lease. */
interface CreationResult {
  /** The time at which the attempt ended, in epoch milliseconds. */
  readonly at: number
  /** The lease's resourceVersion at creation. Absent if the API server refused to create it. */
  readonly version?: string | undefined
}

/** The admission record and the leases from which a batch of lease requests is decided. */
export interface AdmissionReading {
  readonly record: AdmissionRecord
  /** All leases of the caller, including those that have ended. */
  readonly leases: readonly ClusterLease[]
  /** The entries of the record whose lease may exist although `leases` does not show it. */
  readonly open: readonly AdmissionEntry[]
  /** The resourceVersion of the last list of leases that was read from the API server. */
  readonly listedAt: string
}

export interface AdmissionLine {
  /** Returns a reading from the record that this replica last wrote and the cached leases, or undefined if the API server must be read. */
  known(
    cached: { readonly leases: readonly ClusterLease[]; readonly upTo: string },
    now: number,
  ): AdmissionReading | undefined
  /**
   * Returns a reading from a record and a list that were just read from the API server. `settledBefore` must be the
   * result of `settledNow()` from before the list was requested.
   */
  fresh(
    record: AdmissionRecord,
    list: { readonly items: readonly ClusterLease[]; readonly resourceVersion: string },
    moment: { readonly settledBefore: ReadonlySet<string>; readonly now: number },
  ): AdmissionReading
  /** Remembers the record that this replica has just written on the basis of `reading`. */
  wrote(record: AdmissionRecord, reading: AdmissionReading): void
  /** Forgets this replica's copy of the record, after another replica has written the record first. */
  lost(): void
  settle(entry: string, settled: CreationResult): void
  settledNow(): ReadonlySet<string>
  /** Reports whether this state can be discarded, because every creation that it remembers is older than `ENTRY_TTL_MS`. */
  isSpent(now: number): boolean
}

/**
 * Creates the admission state of one caller. `wasDeleted` reports whether the lease of an entry has been deleted. That
 * closes the entries of other replicas and earlier processes, whose short-lived leases may never appear in a list.
 */
export function createAdmissionLine(wasDeleted: (entry: string) => boolean): AdmissionLine {
  const settled = new Map<string, CreationResult>()
  let mine: { readonly record: AdmissionRecord; readonly listedAt: string } | undefined
  return {
    known({ leases, upTo }, now) {
      if (mine === undefined || !isPast(upTo, mine.listedAt)) return undefined
      const isOver = (id: string): boolean => {
        const end = settled.get(id)
        return wasDeleted(id) || (end !== undefined && (end.version === undefined || isPast(upTo, end.version)))
      }
      // The cache also contains this replica's own recent writes, which may expire from it before the watch delivers
      // them. An entry therefore stays open until the watch itself has reached the entry's lease.
      const shown = leases.filter(({ metadata }) => isPast(upTo, metadata.resourceVersion))
      return { ...mine, leases, open: openEntries(mine.record, shown, { now, isOver }) }
    },
    fresh(record, { items, resourceVersion }, { settledBefore, now }) {
      const isOver = (id: string): boolean => settledBefore.has(id) || wasDeleted(id)
      return { record, leases: items, open: openEntries(record, items, { now, isOver }), listedAt: resourceVersion }
    },
    wrote(record, { listedAt }) {
      mine = { record, listedAt }
      // The outcomes of entries that have left the record are dropped. They are never looked up again, whichever replica removed them.
      const kept = new Set(record.entries.map(({ id }) => id))
      for (const id of settled.keys()) if (!kept.has(id)) settled.delete(id)
    },
    lost() {
      mine = undefined
    },
    settle(entry, end) {
      settled.set(entry, end)
    },
    settledNow: () => new Set(settled.keys()),
    isSpent: (now) => [...settled.values()].every(({ at }) => now - at > ENTRY_TTL_MS),
  }
}

function openEntries(
  record: AdmissionRecord,
  leases: readonly ClusterLease[],
  { now, isOver }: { readonly now: number; isOver(id: string): boolean },
): AdmissionEntry[] {
  if (record.entries.length === 0) return []
  const seen = new Set(leases.map(({ metadata }) => metadata.annotations?.[Annotation.admission]))
  return record.entries.filter(({ id, at }) => !(seen.has(id) || isOver(id)) && now - at < ENTRY_TTL_MS)
}

const isPast = (upTo: string, version: string | undefined): boolean =>
  (compareResourceVersions(upTo, version) ?? -1) >= 0
