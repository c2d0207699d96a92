/**
 * Preserves a pool's revision history across a backup and restore, which loses the pool's status. Each template's
 * Secret also stores the revisions of that template, and the pinned template's Secret stores the pin. A pool without a
 * status reads them back from its Secrets that have no owner.
 */

import { formatTimestamp } from '../../../api/timestamp.ts'
import type { ClusterPool, PoolStatus } from '../../../api/v1alpha1/cluster-pool.ts'
import type { Revision } from '../../../api/v1alpha1/pool-revisions.ts'
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { plural } from '../../../base/plural.ts'
import type { Note, Plan } from '../../plan.ts'
import type { PoolObserved } from '../observed.ts'
import type { Build, History, StoredRecord, StoredRevision } from './history.ts'
import { currentRevision, findRevision } from './history.ts'

/** Returns the part of the history that belongs in the Secret of a template. */
export function recordFor(history: History, digest: string): StoredRecord {
  const { revisions = [], revision, pin, pause } = history
  const isPinned = pin !== undefined && currentRevision(history)?.template === digest
  return omitUndefined({
    revisions: revisions
      // The pinned template's Secret also stores the revision that was undone. The pin refers to that revision, and its
      // own template may have no Secret.
      .filter(({ template, number }) => template === digest || (isPinned && number === pin.from))
      .map(({ jobs: _jobs, outcome: _outcome, ...stored }) => stored),
    revision: isPinned ? revision : undefined,
    pin: isPinned ? pin : undefined,
    pause: findRevision(history, pause?.revision)?.template === digest ? pause : undefined,
  })
}

/**
 * Reports whether the operator has never written the pool's status. The condition with reason NotObserved does not
 * count, because the API server adds it as the CRD's default.
 */
export const isNewPool = ({ status }: ClusterPool): boolean =>
  status?.revisions === undefined && (status?.conditions ?? []).every(({ reason }) => reason === Reason.NotObserved)

/**
 * Plans restoring the revision history, or returns undefined unless the pool is new and has restored template Secrets.
 * The plan writes only the history, because the next reconcile needs it to decide which template is current and whether
 * the pin still applies.
 */
export function planRestore(observed: PoolObserved, now: number): Plan<never, PoolStatus> | undefined {
  const { pool, crdProblem } = observed
  const history = isNewPool(pool) && crdProblem === undefined ? restoredHistory(observed, now) : undefined
  if (history === undefined) return undefined
  const message = `Read ${plural(history.revisions?.length ?? 0, 'revision')} from the restored template Secrets`
  const notes: Note[] = [{ reason: Reason.HistoryRestored, message, level: 'Info' }]
  return { actions: [], notes, status: { ...NEW_STATUS, ...pool.status, ...history } }
}

const NEW_STATUS: PoolStatus = {
  ready: 0,
  leased: 0,
  creating: 0,
  recycling: 0,
  unhealthy: 0,
  quarantined: 0,
  queueDepth: 0,
  drifted: 0,
  highestIndex: 0,
  maxAttemptedIndex: 0,
  lastReadyMaxIndex: 0,
  consecutiveFailures: 0,
  failures: [],
}

function restoredHistory(observed: PoolObserved, now: number): History | undefined {
  const { templates } = observed
  const records = templates.ownerless.flatMap((digest) => templates.recordOf(digest) ?? [])
  const byNumber = new Map(records.flatMap((record) => record.revisions).map((one) => [one.number, one]))
  const recorded = [...byNumber.values()].sort((left, right) => left.number - right.number)
  const revisions = [...recorded, ...unrecordedRevisions(observed, recorded.at(-1)?.number ?? 0, now)].map(
    (one): Revision => ({ ...one, outcome: one.worked ? 'Complete' : 'Superseded' }),
  )
  if (revisions.length === 0) return undefined
  const pinned = records.find(({ pin }) => pin !== undefined)
  const last = revisions.findLast(({ undone }) => !undone) ?? revisions.at(-1)
  const current = findRevision({ revisions }, pinned?.revision) ?? last
  const pause = records.find((record) => record.pause !== undefined)?.pause
  return omitUndefined({ revisions, revision: current?.number, restart: current?.restart, pin: pinned?.pin, pause })
}

/**
 * Creates a revision for each restored template that has no stored history, as in a backup from an earlier Kobe
 * release. Whether such a template worked is unknown, but with a number it can be reached by `kobe pool undo --to`.
 */
function unrecordedRevisions({ templates }: PoolObserved, lastNumber: number, now: number): StoredRevision[] {
  const usable = templates.ownerless
    .filter((digest) => templates.recordOf(digest) === undefined)
    .flatMap((template) => {
      const stored = templates.read({ template })
      return stored.state === 'usable'
        ? omitUndefined<Build & { specHash: string }>({ template, specHash: stored.hash, gates: stored.gates })
        : []
    })
  const createdAt = formatTimestamp(now)
  return usable.map((build, place) => ({ ...build, number: lastNumber + 1 + place, createdAt, source: 'Initial' }))
}
