/** Plans the write that stores a batch's progress, its clocks and its failures, or that closes it. */

import { byCause } from '../../../api/causes.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { type Batch, type BatchNode, MAX_BATCH } from '../../../api/v1alpha1/batch-status.ts'
import type { ManagedClusterStatus, OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { plural } from '../../../base/plural.ts'
import { withChanged } from '../availability/proof/soak-record.ts'
import { notRestartedAfter } from '../limits/not-restarted.ts'
import { stopsWaiting, waitEnded } from '../state/cancellation.ts'
import { isOfEarlierPart } from '../state/command.ts'
import { setCluster } from '../state/held-cluster.ts'
import { hookNamespaces } from '../state/hooks.ts'
import type { Ledger } from '../state/ledger.ts'
import { isStaying, lenderOf } from '../state/node-progress.ts'
import { fitStatus } from '../state/outcome.ts'
import { type Problem, storedAs } from '../state/problem.ts'
import { deadlineOf, notDoneInTime, type RunFacts, turnStart } from '../state/run-facts.ts'
import { note, type Step } from '../state/step.ts'
import type { StepView } from '../state/step-view.ts'
import { bounded } from '../state/stored-lists.ts'
import { isStopping, withFailure } from './auto-freeze.ts'
import type { Course, Supply } from './course.ts'
import { turnsWith, withFinishedTurns } from './turns.ts'
import { errorBeside } from './unrepaired.ts'

/** What one reconcile has found out about a batch. */
export interface Pass {
  readonly facts: RunFacts
  readonly batch: Batch
  readonly course: Course
  readonly supply: Supply
  /** The problems that hold the nodes that are still up. */
  readonly pause: readonly Problem[]
  readonly views: readonly StepView[]
}

type Write = Required<Pick<Step, 'actions' | 'notes'>>

const hasLeft = ({ done, gone }: StepView): boolean => done === true || gone === true

/**
 * A batch that gets its new machines all together needs its finished nodes to count them. And an operation's first
 * finished node discards what earlier attempts have proven, which must not cut a running soak short.
 */
export const keepsFinishedNodes = ({ facts: { lock, profile }, course, batch }: Pass): boolean =>
  (course.supply !== undefined && !batch.window) ||
  (profile.fate === 'Returns' && lock.changed === undefined && lock.soakingPod !== undefined)

/** Returns undefined if there is nothing to write. */
export function storeBatch(pass: Pass): Write | undefined {
  const { facts, batch, views } = pass
  const failure = facts.profile.freezes && !isStopping(facts) ? failureOf(pass) : undefined
  if (failure === undefined && isOver(pass)) return close(pass)
  const left = keepsFinishedNodes(pass) ? [] : [...views.filter(hasLeft), ...dueAgain(pass)]
  const retimed = withDrainClock(pass)
  if ((failure ?? retimed ?? left[0] ?? views.find(({ change }) => change)) === undefined) return undefined
  const lock = withProgress({ ...facts, lock: failure ? withFailure(facts, failure) : facts.lock }, left)
  const kept = views.filter((view) => !left.includes(view))
  return { actions: [write(facts, { ...lock, batch: remaining(retimed ?? batch, kept) })], notes: [] }
}

/**
 * Returns the withdrawn nodes that may join the window again, now that another node has finished. With hooks they wait
 * for the next batch, because a Job's name allows one turn in each.
 */
function dueAgain({ facts, batch, views }: Pass): StepView[] {
  const mayRejoin = batch.window && !batch.surge && views.some(({ done }) => done) && hookNamespaces(facts).length === 0
  return mayRejoin ? views.filter(({ entry, settled }) => settled && entry.withdrawn) : []
}

/** Returns a problem once the batch no longer waits for the new machines that it lacks. */
function lateSupply(facts: RunFacts, { waits }: Supply): Problem | undefined {
  if (waits === undefined) return undefined
  if (facts.now >= deadlineOf(facts)) return notDoneInTime(facts, waits)
  return stopsWaiting(facts.observed) ? waitEnded(waits) : undefined
}

function isOver({ facts, supply, views }: Pass): boolean {
  const awaitsSupply = supply.waits !== undefined && !(isStopping(facts) && lateSupply(facts, supply))
  return !awaitsSupply && views.every((view) => view.settled || hasLeft(view))
}

/** Returns the failure that freezes the operation. It is stored at once, while the batch goes on to clean up. */
function failureOf({ facts, views, supply }: Pass): Problem | undefined {
  const [own] = views.flatMap(({ entry, change: { failed } = {} }) =>
    failed === undefined ? [] : storedAs(failed, `${entry.name}: ${failed.message}`),
  )
  return supply.failure ?? own ?? lateSupply(facts, supply)
}

/**
 * Returns the batch with its `paused` flag or the start of its drains updated, or undefined if neither changes. The
 * drains' clock restarts after a pause, because a forced drain would otherwise delete pods that it never tried to
 * evict.
 */
function withDrainClock({ facts, batch, supply, pause }: Pass): Batch | undefined {
  const { paused, ...running } = batch
  const isProvisioning = batch.surge && !batch.window && batch.drainStartedAt === undefined
  if (pause.length > 0) return paused || isProvisioning ? undefined : { ...batch, paused: true }
  const isSupplied = supply.waits === undefined && supply.failure === undefined
  return paused || (isProvisioning && isSupplied)
    ? { ...running, drainStartedAt: formatTimestamp(facts.now) }
    : undefined
}

/** Returns the batch with these nodes only. It then begins with the oldest one that is still in progress. */
function remaining(batch: Batch, kept: readonly StepView[]): Batch {
  const nodes = kept.map(({ entry, change }) => ({ ...entry, ...change }))
  const { startedAt = batch.startedAt } = nodes.find((entry) => !isStaying(entry)) ?? {}
  const withOwnStart = (entry: BatchNode): BatchNode =>
    omitUndefined<BatchNode>({ ...entry, startedAt: (entry.startedAt ?? '') > startedAt ? entry.startedAt : undefined })
  return { ...batch, startedAt, nodes: nodes.map(withOwnStart) }
}

/** Returns the operation's lock, updated with the nodes that leave the batch because they are done or were deleted. */
function withProgress(facts: RunFacts, left: readonly StepView[]): OperationLock {
  const { lock, profile } = facts
  const done = left.filter((view) => view.done && !view.entry.surplus)
  const changed = done.flatMap(({ member }) => (isOfEarlierPart(member) ? [] : (member?.node?.name ?? [])))
  const gone = left.filter((view) => view.gone)
  const withoutNode = profile.recordsRestarts ? done.filter(({ member }) => member?.node === undefined) : []
  const append = (names: string[] | undefined, more: readonly StepView[]) =>
    more.length === 0 ? names : [...(names ?? []), ...more.map(({ entry }) => entry.name)].slice(0, MAX_BATCH)
  return omitUndefined({
    ...withChanged(lock, changed),
    done: (lock.done ?? 0) + done.length,
    ...(facts.batch?.window && done.length > 0 && withFinishedTurns(facts, done)),
    gone: append(lock.gone, gone),
    restarted: append(lock.restarted, withoutNode),
  })
}

function write(facts: RunFacts, operation: OperationLock, ledger?: Ledger) {
  const { cluster } = facts.observed
  const notRestarted =
    operation.outcome === undefined
      ? cluster.status?.notRestarted
      : notRestartedAfter(facts, operation.batch?.nodes ?? [])
  return setCluster(
    cluster,
    omitUndefined<ManagedClusterStatus>({
      ...cluster.status,
      ...ledger,
      notRestarted,
      lastError: errorBeside(facts, operation),
      operation,
    }),
  )
}

function close({ facts, batch, course, views }: Pass): Write {
  // A loan is no turn, so it skips no node, and counts neither for the bake time nor for the estimate.
  if (lenderOf(batch))
    return { actions: [write(facts, omitUndefined<OperationLock>({ ...facts.lock, batch: undefined }))], notes: [] }
  const lock = withProgress(facts, views.filter(hasLeft))
  const kept = views.filter((view) => !hasLeft(view))
  const failure = facts.profile.freezes ? undefined : failureOfNodes(kept)
  if (failure !== undefined) {
    const progress = course.together ? `${plural(lock.done ?? 0, 'node')} ${facts.profile.words.done}; ` : ''
    const outcome = { phase: 'Failed' as const, ...storedAs(failure, fitStatus(progress + failure.message)) }
    // The failed nodes stay in the batch, from which the cleanup in `release.ts` learns whether they ever went down.
    return { actions: [write(facts, { ...lock, batch: remaining(batch, kept), outcome })], notes: [] }
  }
  const turns = batch.window ? lock.turns : turnsWith(facts, [turnStart(facts)])
  const finished = withoutBatch(omitUndefined({ ...lock, turns }), kept, facts.now)
  const message = `batch ${finished.batches} is over: ${plural(finished.done ?? 0, 'node of the run is', 'nodes of the run are')} done`
  return {
    actions: [write(facts, finished, course.close?.(facts, views))],
    notes: finished.outcome === undefined ? [note(NodeReason.BatchDone, message)] : [],
  }
}

function failureOfNodes(views: readonly StepView[]): Problem | undefined {
  const failures = views.flatMap(({ entry: { name, failed } }) => (failed === undefined ? [] : { name, ...failed }))
  const first = failures.find(({ reason }) => reason !== NodeReason.BatchFailed)
  const isRestored = failures.some(({ reason }) => reason === NodeReason.Restored)
  return first && storedAs(isRestored ? { reason: NodeReason.Restored } : first, byCause(failures).join('; '))
}

const MAX_SKIP_MESSAGE = 250

/** Returns the operation's lock without its batch. The lock records the skipped nodes, and gets a failed outcome if there are too many. */
function withoutBatch(
  { batch: _closed, ...lock }: OperationLock,
  views: readonly StepView[],
  now: number,
): OperationLock {
  const skipped = [
    ...(lock.skipped ?? []),
    ...views.flatMap(({ entry: { name, skipped: why, withdrawn: goesAgain } }) =>
      why === undefined || goesAgain ? [] : { name, message: why.slice(0, MAX_SKIP_MESSAGE) },
    ),
  ]
  const withdrawn = views.flatMap(({ entry }) => (entry.withdrawn ? entry.name : []))
  const message = `${skipped.length} nodes were skipped, more than ${MAX_BATCH} are not remembered`
  return omitUndefined<OperationLock>({
    ...lock,
    batches: (lock.batches ?? 0) + 1,
    lastBatchAt: formatTimestamp(now),
    withdrawn: bounded([...new Set([...(lock.withdrawn ?? []), ...withdrawn])], MAX_BATCH),
    skipped: bounded(skipped, MAX_BATCH),
    outcome: skipped.length > MAX_BATCH ? { phase: 'Failed', reason: NodeReason.TooManySkipped, message } : undefined,
  })
}
