/**
 * A replica's view of one principal's admissions. A decision uses one of two readings:
 *
 * - known: the record this replica last wrote, plus cached leases. If another replica has admitted since, the replace fails.
 * The cache has caught up with the initial list, so a lease it lacks is in the record or deleted.
 * - fresh: the record and then the leases, read from the API server (see admission-record.ts).
 *
 * An entry leaves the record once its lease was seen, rejected or deleted; the cache proves deletion once it passes the
 * lease's creation version. A known reading can overcount but never undercount, so it can admit but not reject.
 */
import type { ClusterLease } from '../../../api/v1alpha1/cluster-lease.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import type { AdmissionEntry } from '../../../core/lease/admission/decide.ts'
import { compareResourceVersions } from '../../../kube/cache/resource-version.ts'
import { type AdmissionRecord, ENTRY_TTL_MS } from './admission-record.ts'

/** How the creation of an admitted lease ended. */
interface CreationResult {
  /** Epoch milliseconds. */
  readonly at: number
  /** The lease's resourceVersion at creation. Absent if the API server refused to create it. */
  readonly version?: string | undefined
}

/** The record and the leases that a batch is decided from. */
export interface AdmissionReading {
  readonly record: AdmissionRecord
  /** All leases of the principal, ended ones included. */
  readonly leases: readonly ClusterLease[]
  /** Entries of the record that may stand for a lease that `leases` does not show. */
  readonly open: readonly AdmissionEntry[]
  /** resourceVersion of the initial list of leases. */
  readonly listedAt: string
}

export interface AdmissionLine {
  /** A reading from this replica's own record; undefined if a fresh one is needed. */
  known(
    cached: { readonly leases: readonly ClusterLease[]; readonly upTo: string },
    now: number,
  ): AdmissionReading | undefined
  /** A reading from the API server. `settledBefore` is `settledNow()` from before the list. */
  fresh(
    record: AdmissionRecord,
    list: { readonly items: readonly ClusterLease[]; readonly resourceVersion: string },
    moment: { readonly settledBefore: ReadonlySet<string>; readonly now: number },
  ): AdmissionReading
  /** The record was written after this reading. */
  wrote(record: AdmissionRecord, reading: AdmissionReading): void
  /** Another replica won the write. */
  lost(): void
  settle(entry: string, settled: CreationResult): void
  settledNow(): ReadonlySet<string>
  /** Whether this state can be discarded. */
  isSpent(now: number): boolean
}

/** `wasDeleted` ends the entries of other replicas and earlier processes, whose leases no list may ever show. */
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
      // An own write may expire before the cache shows the lease, so keep its entry until then.
      const shown = leases.filter(({ metadata }) => isPast(upTo, metadata.resourceVersion))
      return { ...mine, leases, open: openEntries(mine.record, shown, { now, isOver }) }
    },
    fresh(record, { items, resourceVersion }, { settledBefore, now }) {
      const isOver = (id: string): boolean => settledBefore.has(id) || wasDeleted(id)
      return { record, leases: items, open: openEntries(record, items, { now, isOver }), listedAt: resourceVersion }
    },
    wrote(record, { listedAt }) {
      mine = { record, listedAt }
      // Entries that left the record are never looked up again, whichever replica removed them.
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
