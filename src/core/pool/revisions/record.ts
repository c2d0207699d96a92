/**
 * Maintains a pool's revision history. It adds a revision for each change of the spec hash or the readiness gates,
 * records each revision's outcome and job results, and drops the oldest revisions.
 */

import { formatTimestamp } from '../../../api/timestamp.ts'
import type { ClusterPool } from '../../../api/v1alpha1/cluster-pool.ts'
import type { Revision } from '../../../api/v1alpha1/pool-revisions.ts'
import { MAX_REVISIONS } from '../../../api/v1alpha1/pool-revisions.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { driftOf } from '../drift.ts'
import type { PoolFacts } from '../facts.ts'
import type { KnownHash, LeaseReports, PoolObserved } from '../observed.ts'
import type { TemplateProof } from '../proof.ts'
import { changedPaths, changedSources, changedVersion } from '../spec-change.ts'
import type { Build, History } from './history.ts'
import {
  currentRevision,
  findRevision,
  isSameContent,
  nextNumber,
  revisionOfMember,
  workingRevisions,
} from './history.ts'
import { reappliedChanges, updatePin } from './pin.ts'
import type { Substitute } from './serving.ts'

/** Returns the pool's history with the observed template as the current revision, adding a revision if the template has changed. */
export function advanceHistory(observed: PoolObserved, now: number): History {
  const { pool, specHash, pinned, applied, templates } = observed
  const { revision, pin, pause, restart } = pool.status ?? {}
  const revisions = templates.revisionsOf?.(pool.status, now) ?? pool.status?.revisions ?? []
  const before = omitUndefined<History>({
    revision: revision ?? revisions[0]?.number,
    revisions,
    pin: pin && pinned && applied && updatePin(pin, applied, pinned),
    pause,
    restart,
  })
  if (specHash.state !== 'known') return before
  const last = currentRevision(before)
  const build = omitUndefined<Build & { specHash: string }>({
    specHash: specHash.hash,
    template: specHash.digest ?? specHash.hash,
    gates: specHash.gates,
    restart,
  })
  if (last !== undefined && isUnchanged(last, pool, specHash))
    return { ...before, revisions: revisions.map((one) => (one === last ? { ...one, ...build } : one)) }
  const change = changeSince(observed, last, build)
  const added = omitUndefined<Revision>({
    ...build,
    number: nextNumber(before),
    createdAt: formatTimestamp(now),
    ...change,
    reapplied: reappliedIn(observed, { ...build, ...change }),
    outcome: 'Progressing',
  })
  return { ...before, revision: added.number, revisions: [...revisions, added] }
}

function reappliedIn(observed: PoolObserved, added: Build & Pick<Revision, 'changes'>): string[] | undefined {
  const { pin, revisions = [] } = observed.pool.status ?? {}
  // Even without a pin, an undone manifest can come back, for example when the pipeline of an old commit runs again.
  if (pin === undefined)
    return revisions.findLast((one) => isSameContent(one, added))?.undone ? added.changes : undefined
  const changes = reappliedChanges(observed)
  return changes.length > 0 ? changes : undefined
}

/**
 * Reports whether the pool still has this revision's template and readiness gates. The hashes are compared with
 * `driftOf`, because a new version of the algorithm gives the same template another hash.
 */
function isUnchanged({ specHash: hash, gates }: Revision, { status }: ClusterPool, present: KnownHash): boolean {
  if (gates !== undefined && gates !== present.gates) return false
  return driftOf(omitUndefined({ hash, version: status?.specHashSources?.version }), present) !== 'drifted'
}

function changeSince(
  { pool, specHash, templates }: PoolObserved,
  last: Revision | undefined,
  build: Build,
): Pick<Revision, 'source' | 'changes' | 'version'> {
  if (last === undefined || specHash.state !== 'known') return { source: 'Initial' }
  if (isSameContent({ ...build, ...last }, build))
    return { source: last.restart === build.restart ? 'Kobe' : 'Restart' }
  const stored = templates.read(last)
  const before = specHash.previousInputs ?? (stored.state === 'usable' ? stored.inputs : undefined)
  const sources = changedSources(pool.status?.specHashSources, specHash.sources)
  return {
    source: sources.includes('bootstraps') && !sources.includes('spec') ? 'BootstrapConfig' : 'Spec',
    ...changedFields(before, specHash.inputs),
  }
}

function changedFields(before: KnownHash['inputs'], after: KnownHash['inputs']): Pick<Revision, 'changes' | 'version'> {
  if (before === undefined || after === undefined) return {}
  return omitUndefined({ changes: changedPaths(before, after), version: changedVersion(before, after) })
}

/** Returns the history to store. `outcome` is that of the current revision, or undefined while the template cannot be read. */
export function recordHistory(facts: PoolFacts, outcome: Revision['outcome'] | undefined): History {
  const { history, observed } = facts
  const { status } = observed.pool
  // A job result names only the spec hash, not the readiness gates, so it is counted for the gates of the revision that
  // the pool is serving.
  const gates = (findRevision(status, status?.fallback?.revision) ?? currentRevision(status))?.gates
  const jobs = Map.groupBy(
    observed.reports?.jobs ?? [],
    ({ specHash }) => revisionOfMember(status, { specHash, gates })?.number,
  )
  const revisions = keptRevisions(facts).map((revision): Revision => {
    const isOpen = revision.outcome === 'Progressing' || revision.outcome === 'Untried'
    const counted = withJobs(revision, jobs.get(revision.number))
    if (revision.number === history.revision) return { ...counted, outcome: outcome ?? revision.outcome }
    return isOpen ? { ...counted, outcome: 'Superseded' } : counted
  })
  return omitUndefined({ ...history, revisions: revisions.length === 0 ? undefined : revisions })
}

function withJobs(revision: Revision, reported: LeaseReports['jobs'] | undefined): Revision {
  if (reported === undefined) return revision
  const jobs = { passed: 0, failed: 0, ...revision.jobs }
  for (const { result } of reported) jobs[result] += 1
  return { ...revision, jobs }
}

/**
 * Returns the newest `MAX_REVISIONS` revisions, and any older one that is still needed. A member that is kept from
 * leases needs its revision, because without that entry it would be handed out.
 */
function keptRevisions({ history, withdrawn }: PoolFacts): Revision[] {
  const { revisions = [], revision, pin, pause } = history
  const ofMembers = withdrawn.map((member) => revisionOfMember(history, member)?.number)
  const needed = [revision, pin?.from, pause?.revision, workingRevisions(history)[0]?.number, ...ofMembers]
  return revisions.filter(({ number }, place) => place >= revisions.length - MAX_REVISIONS || needed.includes(number))
}

/**
 * Returns the history with two results of this reconcile added: whether the current revision has worked, and why the
 * revision of a pause cannot be built.
 */
export function withFindingsOfPass(
  history: History,
  { hasWorked }: TemplateProof,
  substitute: Substitute | undefined,
): History {
  const { pause, revision, revisions } = history
  const problem = substitute?.template.state === 'unusable' ? substitute.template.message : undefined
  return omitUndefined({
    ...history,
    revisions: revisions?.map((one) => (hasWorked && one.number === revision ? { ...one, worked: true } : one)),
    pause: pause && omitUndefined<typeof pause>({ ...pause, problem }),
  })
}
