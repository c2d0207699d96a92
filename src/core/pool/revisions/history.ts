/** What a pool's status says about its revisions. The pool, instance and lease planners and the HTTP API all ask here. */
import type { ClusterPool } from '../../../api/v1alpha1/cluster-pool.ts'
import type { Revision } from '../../../api/v1alpha1/pool-revisions.ts'
import type { PoolStatus } from '../../../api/v1alpha1/pool-status.ts'

export type History = Pick<PoolStatus, 'revision' | 'revisions' | 'pin' | 'pause' | 'restart'>

/** What identifies the members of a revision, whichever release of Kobe builds them. */
export type Build = Pick<Revision, 'template' | 'restart'>

export const isSameBuild = (left: Build, right: Build): boolean =>
  left.template === right.template && left.restart === right.restart

export const findRevision = (history: History | undefined, wanted: number | undefined): Revision | undefined =>
  history?.revisions?.find(({ number }) => number === wanted)

export const currentRevision = (history: History | undefined): Revision | undefined =>
  findRevision(history, history?.revision)

export const nextNumber = ({ revisions }: History): number => (revisions?.at(-1)?.number ?? 0) + 1

/** A template that was applied twice has two revisions with one hash. Its members belong to the one that is or was last in use. */
export function revisionOfHash(
  status: (History & Pick<PoolStatus, 'fallback'>) | undefined,
  hash: string | undefined,
): Revision | undefined {
  const current = currentRevision(status)
  if (current?.specHash === hash) return current
  // A new Kobe may give a stored template another hash than its revision has.
  if (status?.fallback?.specHash === hash) return findRevision(status, status?.fallback?.revision)
  return status?.revisions?.findLast(({ specHash }) => specHash === hash)
}

/** The revisions that have worked and were not undone, newest first. */
export const workingRevisions = ({ revisions = [] }: History): Revision[] =>
  revisions.filter(({ worked, undone }) => worked && !undone).reverse()

/** Where an undo goes by default. `template` is the digest of the current one, or undefined if that cannot be read. */
export const undoTarget = (history: History, template: string | undefined): Revision | undefined =>
  workingRevisions(history).find((revision) => revision.template !== template)

export const undoAdvice = (pool: string, revision: number): string =>
  `\`kobe pool undo ${pool}\` returns to revision ${revision}`

/** Why idle members with this hash are not handed out, if they are not. */
export function whyWithdrawn(history: History | undefined, hash: string | undefined): 'undone' | 'paused' | undefined {
  const revision = revisionOfHash(history, hash)
  if (revision === undefined) return undefined
  const paused = history?.pause?.problem ? undefined : findRevision(history, history?.pause?.revision)
  if (paused !== undefined && isSameBuild(revision, paused)) return undefined
  if (revision.undone) return 'undone'
  return paused !== undefined && revision.number > paused.number ? 'paused' : undefined
}

/** Whether an edit or a command has changed the pool since the operator wrote its status. */
export function hasUnobservedChange({ metadata, status }: ClusterPool): boolean {
  if ((status?.observedGeneration ?? Number.POSITIVE_INFINITY) < (metadata.generation ?? 0)) return true
  const current = currentRevision(status)
  return current !== undefined && (current.specHash !== status?.currentSpecHash || current.restart !== status.restart)
}

/** Whether the pool, as it last reported, is in an upgrade to a template that has not worked yet. */
export const isUpgradeUnproven = ({ status }: ClusterPool): boolean =>
  status?.upgrade !== undefined && status.workingSpecHash !== status.currentSpecHash

export function describePause(pool: string, { pause, revision }: History): string | undefined {
  if (pause === undefined) return undefined
  const waiting = revision === pause.revision ? 'edits wait' : `revision ${revision} waits`
  return pause.problem === undefined
    ? `the pool serves revision ${pause.revision}, and ${waiting} for \`kobe pool resume ${pool}\``
    : `the pool serves revision ${revision}, because revision ${pause.revision} cannot be built: ${pause.problem}`
}

export function describePin(pool: string, { pin, revision }: History): string | undefined {
  return (
    pin && `the pool uses revision ${revision} until its template changes, or until \`kobe pool undo ${pool} --clear\``
  )
}
