/**
 * Plans `kobe pool pause`, `resume`, `restart` and `undo`. Each command changes only the pool's status, so GitOps tools
 * do not revert it.
 */

import { isDeleting } from '../../../api/resource.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import type { UpgradeVerb } from '../../../api/v1alpha1/access-policy.ts'
import type { Revision } from '../../../api/v1alpha1/pool-revisions.ts'
import type { PoolStatus } from '../../../api/v1alpha1/pool-status.ts'
import { assertNever } from '../../../base/assert-never.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { someOf } from '../../../base/some-of.ts'
import type { PoolObserved, UsableTemplate } from '../observed.ts'
import { describeChanges } from '../spec-change.ts'
import type { History } from './history.ts'
import {
  currentRevision,
  findRevision,
  isSameBuild,
  isSameContent,
  nextNumber,
  undoTarget,
  workingRevisions,
} from './history.ts'
import { updatePin } from './pin.ts'
import { advanceHistory } from './record.ts'

export interface PoolCommand {
  readonly verb: UpgradeVerb
  /** The number of the revision that `undo` pins the pool to. */
  readonly to?: number
  /** True if `undo` is to end the pin, so that the pool follows its manifest again. */
  readonly clear?: boolean
}

export interface Accepted {
  readonly history: History
  readonly message: string
  readonly warnings?: readonly string[]
}

type Decision = Accepted | { readonly refusal: string }

/**
 * Returns the revision history after a command, or why the command is refused. An edit that the operator has not seen
 * yet is first recorded as a revision, so that the command acts on what its caller has applied.
 */
export function planCommand(observed: PoolObserved, command: PoolCommand, now: number): Decision {
  const history = advanceHistory(observed, now)
  const current = currentRevision(history)
  if (observed.crdProblem !== undefined) return { refusal: observed.crdProblem }
  if (isDeleting(observed.pool)) return { refusal: 'it is being deleted' }
  if (observed.pool.status === undefined || current === undefined) return { refusal: 'it has no revision yet' }
  return decide({ observed, history, current, since: formatTimestamp(now) }, command)
}

function decide(subject: Subject, { verb, to, clear }: PoolCommand): Decision {
  const { history } = subject
  switch (verb) {
    case 'pause':
      return pause(subject)
    case 'resume':
      return {
        history: omitUndefined<History>({ ...history, pause: undefined }),
        message: history.pause ? 'is resumed' : 'was not paused',
      }
    case 'restart':
      return restart(subject)
    case 'undo':
      if (clear) return clearPin(subject)
      return history.pin !== undefined && to === undefined ? repeatedUndo(subject) : undo(subject, to)
    default:
      return assertNever(verb)
  }
}

/** Reports which of `undo`, `pause` and `resume` would change the pool now, so that the web page offers only those. */
export function usefulCommands({ pool, specHash }: PoolObserved): Record<'undo' | 'pause' | 'resume', boolean> {
  const history: History = pool.status ?? {}
  const current = currentRevision(history)
  const isOpen = current !== undefined && !isDeleting(pool)
  const target = undoTarget(history, specHash.state === 'known' ? current : undefined)
  return {
    undo: isOpen && history.pin === undefined && target !== undefined,
    pause: isOpen && history.pause === undefined,
    resume: isOpen && history.pause !== undefined,
  }
}

export function withHistory(
  status: PoolStatus | undefined,
  { revision, revisions, pin, pause, restart }: History,
): Partial<PoolStatus> {
  return omitUndefined({ ...status, revision, revisions, pin, pause, restart })
}

interface Subject {
  readonly observed: PoolObserved
  readonly history: History
  readonly current: Revision
  readonly since: string
}

function pause({ observed, history, current, since }: Subject): Accepted {
  const earlier = history.pin ? [] : workingRevisions(history)
  const served =
    findRevision(history, history.pause?.revision) ??
    earlier.find(({ outcome }) => outcome === 'Complete') ??
    earlier.at(-1) ??
    current
  const stored = isSameBuild(served, current) ? undefined : observed.templates.read(served)
  const problem = stored?.state === 'unusable' ? stored.message : undefined
  return {
    history: { ...history, pause: history.pause ?? omitUndefined({ since, revision: served.number, problem }) },
    message: `is paused, and serves revision ${(problem ? current : served).number}`,
    warnings: problem ? [`revision ${served.number} cannot be built: ${problem}`] : [],
  }
}

function restart({ observed: { specHash }, history }: Subject): Decision {
  if (specHash.state !== 'known') return { refusal: specHash.message }
  const number = nextNumber(history)
  const when = history.pause ? ' when it is resumed' : ''
  return {
    history: { ...history, restart: number },
    message: `replaces its idle members with revision ${number}${when}`,
  }
}

/**
 * Changes nothing when an undo without `--to` reaches a pool that is already pinned. Otherwise a retried pipeline, or a
 * second person responding to the same alert, would discard a good revision.
 */
function repeatedUndo({ observed, history, current }: Subject): Accepted {
  const further = `\`kobe pool undo ${observed.pool.metadata.name} --to REVISION\` pins another`
  return { history, message: `is already pinned to revision ${current.number}, so nothing was changed. ${further}` }
}

function undo({ observed, history, current, since }: Subject, to: number | undefined): Decision {
  const { specHash, templates, applied = specHash } = observed
  const inUse = specHash.state === 'known' ? current : undefined
  const target = to === undefined ? undoTarget(history, inUse) : findRevision(history, to)
  if (target === undefined)
    return {
      refusal: to === undefined ? 'no earlier revision with another template has worked' : `it has no revision ${to}`,
    }
  const stored = templates.read(target)
  if (stored.state !== 'usable') return { refusal: `revision ${target.number} cannot be built: ${stored.message}` }
  if (target === current && specHash.state === 'known')
    return { history, message: `already uses revision ${target.number}` }
  const returned = returnTo(markUndone(history, current, target), target)
  const pin = updatePin(history.pin ?? { since, from: current.number }, applied, stored)
  return {
    history: omitUndefined({
      ...returned,
      pin,
      pause: history.pause && { since: history.pause.since, revision: target.number },
    }),
    message: describeUndo(history, returned),
    warnings: notRestored(target, stored),
  }
}

function describeUndo(before: History, { revision, revisions = [], pause }: History): string {
  const undone = revisions
    .filter(({ number, undone }) => undone && !findRevision(before, number)?.undone)
    .map((one) => `revision ${one.number} (${someOf(describeChanges(one))})`)
  const sentences = [
    `is pinned to revision ${revision}`,
    undone.length > 0 && `This undoes ${someOf(undone)}`,
    pause && 'The pool stays paused',
  ]
  return sentences.filter(Boolean).join('. ')
}

/**
 * Marks as undone the current revision and every revision after the target. Earlier revisions with the same bad
 * template are marked too, such as the one before a `kobe pool restart`.
 */
function markUndone(history: History, current: Revision, target: Revision): History {
  const isUndone = (revision: Revision): boolean =>
    revision.number > target.number ||
    revision.number === current.number ||
    (revision.template === current.template && revision.template !== target.template) ||
    (isSameContent(revision, current) && !isSameContent(revision, target))
  return {
    ...history,
    revisions: (history.revisions ?? []).map((one) => (isUndone(one) ? { ...one, undone: true } : one)),
  }
}

function returnTo(history: History, target: Revision): History {
  const revisions = history.revisions?.map((one) => {
    const outcome = one.number === target.number && one.number !== history.revision ? 'Progressing' : one.outcome
    return isSameBuild(one, target) ? omitUndefined<Revision>({ ...one, outcome, undone: undefined }) : one
  })
  return omitUndefined({ ...history, revisions, revision: target.number, restart: target.restart })
}

function clearPin({ history, current }: Subject): Accepted {
  if (history.pin === undefined) return { history, message: 'was not pinned' }
  const applied = findRevision(history, history.pin.from) ?? current
  // Return to the manifest's revision only if it is still the newest. Otherwise the manifest gets a new revision
  // number, so that the numbers stay in the order of use.
  const isLast = applied.number + 1 === nextNumber(history)
  return {
    history: omitUndefined({ ...(isLast ? returnTo(history, applied) : history), pin: undefined }),
    message: `follows its manifest again${history.pause ? ' when it is resumed' : ''}, so jobs get the undone revision ${applied.number} unless you have corrected it`,
  }
}

function notRestored({ number, specHash, worked, reapplied }: Revision, { spec, hash }: UsableTemplate): string[] {
  const downloaded = spec.addons.filter(({ url, chart }) => url !== undefined || (chart && chart.path === undefined))
  const hasImages = spec.addons.length + spec.bootstraps.length > 0 || spec.backend.type !== 'embedded'
  return [
    !worked && `revision ${number} has never worked`,
    reapplied !== undefined && `revision ${number} has changes that were undone before: ${someOf(reapplied)}`,
    hash !== specHash && "Kobe has changed since then, and an undo does not bring back Kobe's own images or settings",
    downloaded.length > 0 &&
      `these addons are downloaded again, and may have changed: ${someOf(downloaded.map(({ name }) => name))}`,
    hasImages && 'an image tag that has moved since then is not moved back',
  ].filter((warning) => warning !== false)
}
