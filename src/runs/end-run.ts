/** Cleans up after a run of `kobe node maintain` or `retire`, and says what is left to do. */

import type { Node } from '../api/builtin/node.ts'
import { remedyFor, withoutCodes } from '../api/causes.ts'
import { hasReadyCondition } from '../api/node-facts.ts'
import { NodeReason } from '../api/v1alpha1/node-reasons.ts'
import { MAX_LISTED } from '../api/v1alpha1/operation-result.ts'
import { plural } from '../base/plural.ts'
import { someOf } from '../base/some-of.ts'
import { nodesLeftWithOtherCommand } from '../core/maintain/changed-command.ts'
import { describeOutcome, hasSucceeded, mayStillRun, withFinishedNodes } from '../core/maintain/command-stage.ts'
import { setAsideNodes } from '../core/maintain/failures.ts'
import { RunError } from '../core/maintain/maintain-request.ts'
import {
  isSuspectOfRun,
  type NodeChanges,
  nodeChanges,
  nodesDownAgain,
  suspectsOfRun,
} from '../core/maintain/node-changes.ts'
import { withLastPart } from '../core/maintain/parts.ts'
import { staysCordoned } from '../core/maintain/plan-run-end.ts'
import { isRepeatable } from '../core/maintain/prepare.ts'
import { isFinished, isSkipped, type RunRecord, unfinishedCommands } from '../core/maintain/record.ts'
import { type Repair, repairOfNodes } from '../core/maintain/repair.ts'
import { describeRequest } from '../core/maintain/requests.ts'
import { howToReplaceSuspects, type RetirementResult, retirementResult } from '../core/maintain/retirement-checks.ts'
import type { LeftOutNode } from '../core/maintain/verdict.ts'
import { leaderClient } from '../kube/election/leader-client.ts'
import { isKubeError } from '../kube/errors.ts'
import type { Ending, RunResult } from './caller.ts'
import { cordonedNodes } from './cordoned-nodes.ts'
import type { Ended, Run } from './follow-run.ts'
import { leftOutError, nodesInTheWay, openNodes } from './left-out.ts'
import { listNodes, releaseNodes } from './node-marks.ts'
import { unreleasedError, withRetries } from './session.ts'

function howToGoOn({ request, store: { record } }: Run, { result: { suspects }, notBack }: CleanedUp): string {
  if (record.options.retirement && suspects.length > 0) return howToReplaceSuspects(suspects, record)
  const leftOut = record.operation?.result?.leftOut?.filter(({ reason }) => reason !== NodeReason.WindowClosed) ?? []
  const choices = unfinishedCommands(record).map(([name, command]) => {
    const flags = `--retry ${name} or --assume-done ${name}`
    if (leftOut.some((one) => one.name === name)) return `${name} stays cordoned until a run that can take it`
    if (command.vanished) return `that goes on without ${name}`
    if (mayStillRun(command)) return `${name} also needs ${flags}`
    if (notBack.includes(name)) return `that waits for ${name} again, unless you add --skip ${name}`
    return hasSucceeded(command)
      ? `that waits for ${name} again, unless you add ${flags}`
      : `that runs it again for ${name}, unless you add --assume-done ${name}`
  })
  const repeat = `repeat your command line${isRepeatable(request) && choices.length === 0 ? '' : ' with --resume'}`
  return [repeat, ...choices, 'or give up with --abort'].join('; ')
}

/**
 * Returns true if the run stopped at the time of `--until` and left nodes for a resume. The result lists at most
 * `MAX_LISTED` left-out nodes. If that list is full, one of the unlisted nodes is assumed to wait for a resume.
 */
function isPostponed({ until, cluster: { clock } }: Run, ended: Ended | undefined): boolean {
  const { leftOut = [] } = ended?.result ?? {}
  const mayHaveOne = leftOut.length === MAX_LISTED || leftOut.some(({ reason }) => reason === NodeReason.WindowClosed)
  return ended?.phase === 'Succeeded' && until !== undefined && clock.now() >= until && mayHaveOne
}

/**
 * Returns what changed on the nodes during the run. For a retirement, a node that was deleted after its command
 * finished does not count as vanished, and no OS or kubelet versions are reported.
 */
function changesOf(
  record: RunRecord,
  nodes: readonly Node[],
  hasSucceeded: boolean,
): NodeChanges & Partial<RetirementResult> {
  const changes = nodeChanges(record, nodes)
  if (!record.options.retirement) return changes
  const vanished = changes.vanished.filter((name) => !isFinished(record.commands.get(name)))
  return { systems: [], vanished, ...retirementResult(record, nodes, hasSucceeded) }
}

function otherCommandOf(record: RunRecord, done: readonly string[]): Pick<RunResult, 'doneWithOtherCommand'> {
  const nodes = nodesLeftWithOtherCommand(record).filter((name) => done.includes(name))
  return nodes.length === 0 ? {} : { doneWithOtherCommand: nodes }
}

interface CleanedUp {
  readonly result: RunResult
  /** The nodes that are NotReady after their command has succeeded. A resume waits for them, whatever its options. */
  readonly notBack: readonly string[]
  readonly nodes: readonly Node[]
}

/** A retirement repairs no node. If it has succeeded, a suspect node is from an earlier run, and does not keep it open. */
const isRetirementDone = ({ options }: RunRecord, ended: Ended | undefined): boolean =>
  options.retirement !== undefined && ended?.phase === 'Succeeded'

async function cleanUp(run: Run, ended: Ended | undefined): Promise<CleanedUp> {
  const { cluster, runner, store, lock } = run
  const client = leaderClient(cluster.client, () => !lock.isHeld)
  store.record = withFinishedNodes(store.record, await listNodes(client))
  await runner.save()
  await runner.keepTurns(true)
  await runner.save()
  // The nodes are listed again, because their release is fenced by versions that the annotations have just changed.
  const nodes = await listNodes(client)
  const { record } = store
  const cordoned = cordonedNodes(nodes, record, run.request)
  const isUntouched =
    run.request.mode === 'start' && record.lastBatch === undefined && ended?.reason !== NodeReason.NodeNotEmpty
  const ignoresSuspects = isRetirementDone(record, ended)
  const needsRepair = (node: Node): boolean => !ignoresSuspects && isSuspectOfRun(node)
  const isUnfinished = nodes.some(
    (node) => !isSkipped(record, node.metadata.name) && (staysCordoned(node, record) || needsRepair(node)),
  )
  const isFinal = !isPostponed(run, ended) && (isUntouched || (ended?.phase === 'Succeeded' && !isUnfinished))
  const unreleased = await releaseNodes(client, nodes, { record, isFinal, now: cluster.clock.now() })
  const resumable = !isFinal || unreleased.length > 0
  if (!resumable) await store.remove()
  const changes = changesOf(record, nodes, ended?.phase === 'Succeeded' && !resumable)
  const suspects = ended?.result?.suspects ?? suspectsOfRun(nodes)
  const { done = [], notDone = [] } = Object.groupBy(
    (record.nodes ?? []).filter((name) => !changes.vanished.includes(name)),
    (name) =>
      isFinished(record.commands.get(name)) && (ignoresSuspects || !suspects.includes(name)) && !isSkipped(record, name)
        ? 'done'
        : 'notDone',
  )
  const down = new Set(nodes.filter((node) => !hasReadyCondition(node)).map(({ metadata }) => metadata.name))
  const awaited = record.options.retirement ? [] : unfinishedCommands(record).filter(([, one]) => hasSucceeded(one))
  return {
    result: {
      done,
      ...otherCommandOf(record, done),
      notDone,
      suspects,
      skipped: run.skipped,
      setAside: setAsideNodes(record),
      cordoned,
      unreleased,
      resumable,
      ...changes,
    },
    notBack: awaited.map(([name]) => name).filter((name) => down.has(name)),
    nodes,
  }
}

/**
 * Returns the error for a run that lost its lock or the API server. It lists the outcomes of the unfinished commands,
 * because the record in the cluster may not have them.
 */
function lostError({ lock, store }: Run, cause = lock.trouble): RunError {
  const outcomes = unfinishedCommands(store.record).map(
    ([name, one]) => `${name} was left cordoned: ${describeOutcome(one)}`,
  )
  return new RunError(
    'Lost',
    `the run has lost ${lock.lost === undefined ? 'the API server' : 'its lock'}, and could not clean up`,
    {
      why: [lock.lost ?? cause, ...outcomes].join('; '),
      fix: 'unless somebody else has taken over, repeat your command line with --resume, or give up with --abort',
      isUnfinished: true,
    },
  )
}

/** Cleans up, and returns the result with the error that the run ends with, if any. A run that could not clean up has no result. */
async function conclude(run: Run, ended: Ended | undefined): Promise<[CleanedUp | undefined, RunError | undefined]> {
  if (!run.lock.isHeld) return [undefined, lostError(run)]
  run.store.record = withLastPart(run.store.record, { ended: ended?.phase ?? 'Interrupted' })
  try {
    const cleaned = await withRetries(run, () => cleanUp(run, ended))
    return [cleaned, errorOf(run, cleaned, ended)]
  } catch (error) {
    if (isKubeError(error)) return [undefined, lostError(run, error.message)]
    throw error
  }
}

export async function endRun(run: Run, ended: Ended | undefined): Promise<Ending> {
  const { runner, store } = run
  const [cleaned, error] = await conclude(run, ended)
  return {
    record: store.record,
    operation: runner.operation,
    timeline: await runner.timeline(),
    hasEnded: ended !== undefined,
    result: cleaned?.result,
    remedy: cleaned && ended?.phase === 'Failed' ? remedyOfRun(run, cleaned, ended) : undefined,
    error,
    finished: cleaned?.result.done.filter((node) => !run.finishedBefore.has(node)) ?? [],
    left: cleaned ? nodesLeft(run, cleaned, ended) : [],
    remaining: cleaned?.result.done.filter((node) => runner.hasNode(node)) ?? [],
  }
}

/** Returns how to repair the changed nodes, if some are suspect, or a service check has failed after the command has run. */
function repairOf({ store: { record } }: Run, result: RunResult, reason: string | undefined): Repair | undefined {
  if (!result.resumable || record.options.retirement) return undefined
  const patched = result.suspects.filter((name) => isFinished(record.commands.get(name)) && !isSkipped(record, name))
  const isLateFailure =
    reason === NodeReason.HealthCheckFailing && result.done.length > 0 && unfinishedCommands(record).length === 0
  return patched.length > 0 || isLateFailure ? repairOfNodes(record, patched) : undefined
}

function remedyOfRun(run: Run, cleaned: CleanedUp, ended: Ended | undefined): string {
  const { request } = run
  const { result, notBack } = cleaned
  const { reason, result: { obstacle } = {} } = ended ?? {}
  const goOn = (): string => repairOf(run, result, reason)?.advice ?? howToGoOn(run, cleaned)
  if (reason === NodeReason.OldPoolGrows) return remedyFor(reason, request.verb) ?? goOn()
  const next = result.resumable ? goOn() : 'start a new run, because no node was drained'
  const isStillDown = reason === NodeReason.NodeTimeout && notBack.length > 0
  const repair = isStillDown ? `bring ${someOf(notBack)} back` : remedyFor(reason, request.verb, obstacle)
  const down = nodesDownAgain(run.store.record, cleaned.nodes).filter((name) => !result.suspects.includes(name))
  const others = result.done.filter((name) => !down.includes(name))
  const watched = others.length > 0 ? `, and watch ${someOf(others)}` : ''
  const doubt = down.length > 0 && `find out whether the command has taken ${someOf(down)} down${watched}`
  return [doubt, repair, next].filter(Boolean).join('; then ')
}

function nodesLeft(run: Run, { result, nodes }: CleanedUp, ended: Ended | undefined): LeftOutNode[] {
  const { record } = run.store
  const causeOf = (name: string): LeftOutNode => {
    const cause = ended?.result?.leftOut?.find((one) => one.name === name) ?? { name, message: 'it is not done' }
    // The end of the time only ends a wait, whose reason is the cause.
    const wait = 'reason' in cause && cause.reason === NodeReason.WindowClosed && ended?.lastState
    return wait ? { ...cause, message: `${cause.message}, and its last state was: ${withoutCodes(wait)}` } : cause
  }
  const undone = result.notDone.filter((name) => record.options.retirement || !isSkipped(record, name))
  return openNodes(run, undone.map(causeOf), nodes)
}

function failure(run: Run, cleaned: CleanedUp, ended: Ended, why: string | undefined): RunError {
  const { result, nodes } = cleaned
  const retries = repairOf(run, result, ended.reason)?.retries
  return new RunError(
    'Failed',
    ended.reason === NodeReason.SetAside ? 'the run has set nodes aside' : 'the run has failed',
    {
      why,
      fix: remedyOfRun(run, cleaned, ended),
      retries,
      skip: retries ? undefined : { nodes: nodesInTheWay(run, ended, nodes), resumes: result.resumable },
      isUnfinished: result.resumable,
    },
  )
}

function postponement(run: Run, cleaned: CleanedUp): RunError {
  const end = run.endsWithWindow ? 'the window has closed' : 'the time of --until has passed'
  return new RunError('Postponed', `${end}, with ${plural(cleaned.result.notDone.length, 'node')} to go`, {
    why:
      run.lock.requests.freezes.map((freeze) => `runs stay frozen ${describeRequest(freeze)}`).join('; ') || undefined,
    fix: howToGoOn(run, cleaned),
    isUnfinished: true,
  })
}

function errorOf(run: Run, cleaned: CleanedUp, ended: Ended | undefined): RunError | undefined {
  const { resumable, unreleased } = cleaned.result
  if (ended?.phase === 'Succeeded' && unreleased.length > 0) return unreleasedError(run, unreleased)
  if (isPostponed(run, ended)) return postponement(run, cleaned)
  if (ended?.phase === 'Succeeded' && !resumable) return leftOutError(run, nodesLeft(run, cleaned, ended))
  const cause = ended && run.caller.causeOf(ended)
  const why = cause && [cause, ...run.checks.lastLinesFor(cause)].join('. ')
  return ended && ended.phase !== 'Cancelled'
    ? failure(run, cleaned, ended, why)
    : interruption(run, cleaned, ended, why)
}

function interruption(run: Run, cleaned: CleanedUp, ended: Ended | undefined, why: string | undefined): RunError {
  const { lock } = run
  const { resumable } = cleaned.result
  const { cancel } = lock.requests
  const { message, nodes = [] } = run.runner.operation?.status ?? {}
  // The operation's own message only counts the steps of the nodes in progress.
  const last = someOf(nodes.flatMap((node) => (node.message ? `${node.name}: ${node.message}` : []))) || message
  const nextNight = run.request.isScheduled ? '; the next night goes on, unless `kobe node freeze` holds it' : ''
  return new RunError(
    'Interrupted',
    cancel ? `the run was cancelled ${describeRequest(cancel)}` : 'the run was interrupted',
    {
      why: why ?? (last && `its last state was: ${withoutCodes(last)}`),
      fix: remedyOfRun(run, cleaned, ended) + nextNight,
      isUnfinished: resumable,
    },
  )
}
