/** Provides queries on the revision history in a pool's status. The pool, instance and lease planners and the HTTP API all use them. */

import type { ClusterPool } from '../../../api/v1alpha1/cluster-pool.ts'
import { type Condition, ConditionType, findCondition } from '../../../api/v1alpha1/conditions.ts'
import type { Revision } from '../../../api/v1alpha1/pool-revisions.ts'
import type { PoolStatus } from '../../../api/v1alpha1/pool-status.ts'
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import { someOf } from '../../../base/some-of.ts'

export type History = Pick<PoolStatus, 'revision' | 'revisions' | 'pin' | 'pause' | 'restart'>

/** The digests of what the user wrote for a revision: the template with its BootstrapConfigs, and the readiness gates. */
export type Content = Pick<Revision, 'template' | 'gates'>

/**
 * The content of a revision plus its restart marker. Unlike the spec hash, this identifies the revision's members
 * regardless of which Kobe release built them.
 */
export type Build = Content & Pick<Revision, 'restart'>

/** The fields of a member's status that identify the revision that it was built from. */
export interface MemberStamp {
  readonly specHash?: string | undefined
  readonly gates?: string | undefined
}

export const isSameContent = (left: Content, right: Content | undefined): boolean =>
  left.template === right?.template && left.gates === right.gates

export const isSameBuild = (left: Build, right: Build): boolean =>
  isSameContent(left, right) && left.restart === right.restart

export const findRevision = (history: History | undefined, wanted: number | undefined): Revision | undefined =>
  history?.revisions?.find(({ number }) => number === wanted)

export const currentRevision = (history: History | undefined): Revision | undefined =>
  findRevision(history, history?.revision)

export const nextNumber = ({ revisions }: History): number => (revisions?.at(-1)?.number ?? 0) + 1

/**
 * Returns the revision that a member belongs to. A template that was applied twice has two revisions with the same
 * hash; its members belong to the one that is in use, or was in use last. A member whose readiness gates match no
 * revision is assumed to have the oldest recorded gates.
 */
export function revisionOfMember(
  status: (History & Pick<PoolStatus, 'fallback'>) | undefined,
  { specHash, gates }: MemberStamp = {},
): Revision | undefined {
  const current = currentRevision(status)
  if (current?.specHash === specHash && current?.gates === gates) return current
  const fallback =
    status?.fallback?.specHash === specHash ? findRevision(status, status?.fallback?.revision) : undefined
  // The fallback revision is also matched by number, because a newer Kobe release may compute a different hash for its
  // template than the revision records.
  const withHash = (status?.revisions ?? []).filter((one) => one.specHash === specHash || one === fallback)
  const known = withHash.flatMap((one) => one.gates ?? [])
  const matching = withGates(withHash, known.find((one) => one === gates) ?? known[0])
  return matching.find((one) => one === current) ?? matching.find((one) => one === fallback) ?? matching.at(-1)
}

/**
 * Returns the revisions with the `wanted` readiness gates. A revision that an earlier Kobe release wrote has no
 * recorded gates, and matches any.
 */
const withGates = (revisions: readonly Revision[], wanted: string | undefined): Revision[] =>
  revisions.filter(({ gates = wanted }) => gates === wanted)

/** Returns the revisions that have worked and were not undone, newest first. */
export const workingRevisions = ({ revisions = [] }: History): Revision[] =>
  revisions.filter(({ worked, undone }) => worked && !undone).reverse()

/**
 * Returns the default target of an undo: the newest working revision whose content differs from `inUse`. `inUse` is
 * undefined if the current template cannot be read.
 */
export const undoTarget = (history: History, inUse: Content | undefined): Revision | undefined =>
  workingRevisions(history).find((revision) => !isSameContent(revision, inUse))

/** Returns the undo command to suggest. It includes `--to` for a pinned pool, where a plain undo does nothing. */
export const undoCommand = (pool: string, revision: number, { pin }: History = {}): string =>
  `kobe pool undo ${pool}${pin ? ` --to ${revision}` : ''}`

export const undoAdvice = (pool: string, revision: number, history: History | undefined): string =>
  `\`${undoCommand(pool, revision, history)}\` returns to revision ${revision}`

/** Whether the readiness gates were edited, and no member of the current template has passed the new ones yet. */
export function hasUntestedGates(history: History | undefined): boolean {
  const current = currentRevision(history)
  const withHash = history?.revisions?.filter(({ specHash }) => specHash === current?.specHash) ?? []
  const same = withGates(withHash, current?.gates)
  return same.length < withHash.length && !same.some(({ worked }) => worked)
}

/**
 * Reports whether the readiness gates have changed since the status was written. It returns false for a status from an
 * earlier Kobe release, which records no gates.
 */
export const hasNewGates = (
  status: Pick<PoolStatus, 'currentGates'> | undefined,
  { gates }: Pick<MemberStamp, 'gates'>,
): boolean => status?.currentGates !== undefined && status.currentGates !== gates

/**
 * Returns why an idle member is kept from leases, or undefined if it is not. `undone` means that its revision was
 * undone, and `paused` that its revision is newer than the one that a paused pool serves.
 */
export function whyWithdrawn(
  history: History | undefined,
  member: MemberStamp | undefined,
): 'undone' | 'paused' | undefined {
  const revision = revisionOfMember(history, member)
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
  if (current === undefined) return false
  return (
    current.specHash !== status?.currentSpecHash || current.restart !== status.restart || hasNewGates(status, current)
  )
}

/** Reports whether, according to its status, the pool is upgrading to a template or readiness gates that have not worked yet. */
export const isUpgradeUnproven = ({ status }: ClusterPool): boolean =>
  status?.upgrade !== undefined && (status.workingSpecHash !== status.currentSpecHash || hasUntestedGates(status))

/**
 * Returns the pool's `Stalled` condition, unless its reason is Pinned. A pinned pool works normally, and is Stalled
 * only to tell GitOps tools that its manifest is not in use.
 */
export function stallOf({ status }: ClusterPool): Condition | undefined {
  const stalled = findCondition(status?.conditions, ConditionType.Stalled)
  return stalled?.status === 'True' && stalled.reason !== Reason.Pinned ? stalled : undefined
}

export const isFailedRevision = (reason: string | undefined): boolean =>
  reason === Reason.UpgradeFailed || reason === Reason.TemplateFailed

const OTHER_STALLS: readonly string[] = [
  Reason.CrdOutdated,
  Reason.FloorNeverSatisfied,
  Reason.RecyclingStuck,
  Reason.NotIsolated,
]

/** Reports whether another template could end a stall with this reason. */
export const isStallOfTemplate = (reason: string): boolean => !OTHER_STALLS.includes(reason)

export function describePause(pool: string, { pause, revision }: History): string | undefined {
  if (pause === undefined) return undefined
  const waiting = revision === pause.revision ? 'edits wait' : `revision ${revision} waits`
  return pause.problem === undefined
    ? `the pool serves revision ${pause.revision}, and ${waiting} for \`kobe pool resume ${pool}\``
    : `the pool serves revision ${revision}, because revision ${pause.revision} cannot be built: ${pause.problem}`
}

export function describePin(pool: string, { pin, revision }: History): string | undefined {
  if (pin === undefined) return undefined
  const configs = pin.bootstraps ?? []
  const undone = configs.filter((config) => config.undone).map(({ name }) => name)
  const waiting = configs.filter((config) => config.waiting).map(({ name }) => name)
  const subject = undone.length === 0 ? 'its template' : `its template or BootstrapConfig ${someOf(undone)}`
  const end = `the pool uses revision ${revision} until ${subject} changes, or until \`kobe pool undo ${pool} --clear\``
  return waiting.length === 0 ? end : `${end}; the edit of BootstrapConfig ${someOf(waiting)} waits until then`
}

export const describeReapplied = (revision: number, changes: readonly string[]): string =>
  `revision ${revision} still has what was undone: ${someOf(changes)}`

/**
 * A revision as it is stored in its template's Secret. The job counts and the outcome are left out, because each change
 * to them would cause a write to the Secret.
 */
export type StoredRevision = Omit<Revision, 'jobs' | 'outcome'>

/** The part of a pool's revision history that is stored in the Secret of one template. */
export interface StoredRecord extends Pick<History, 'pin' | 'pause'> {
  readonly revisions: readonly StoredRevision[]
  /** The number of the pinned revision. It is set whenever `pin` is set. */
  readonly revision?: number
}
