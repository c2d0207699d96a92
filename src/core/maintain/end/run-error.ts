/** Decides with which error a run that has begun ends, and what the user can do next. */

import type { Node } from '../../../api/builtin/node.ts'
import { remedyFor, withoutCodes } from '../../../api/causes.ts'
import { hasReadyCondition, isControlNode } from '../../../api/node-facts.ts'
import { describeCauses, hasGoneWrong, MAX_NAMED_NODES, type NodeCause, namesOf } from '../../../api/node-outcomes.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { plural } from '../../../base/plural.ts'
import { someOf } from '../../../base/some-of.ts'
import {
  clusterWords,
  type Halt,
  howToRepeat,
  isRepeatable,
  type MaintainRequest,
  type NextLine,
  RunError,
  resumeFlags,
  unfinished,
} from '../maintain-request.ts'
import { describeIntervention, type Interventions } from '../record/interventions.ts'
import { isFinished, isSkipped, type RunRecord, unfinishedCommands } from '../record/record.ts'
import { howToReplaceSuspects } from '../retire/retirement-checks.ts'
import { type Repair, repairOfNodes } from '../start/repair.ts'
import { commandsThatMayRun, describeOutcome, hasSucceeded, mayStillRun } from '../turns/command-stage.ts'
import { failedTurns } from '../turns/failures.ts'
import { nodesDownAgain } from '../turns/node-changes.ts'
import { type Account, doneNodes, leftNodes, suspectsOf } from './account.ts'
import { isOnlyOwnLeft } from './hand-over.ts'

/** What a run knows once it has released its nodes. */
export interface Released {
  readonly request: MaintainRequest
  readonly record: RunRecord
  readonly account: Account
  readonly nodes: readonly Node[]
  /** The status of the operation. It is undefined if that was cut short. */
  readonly ended: (NonNullable<RunRecord['operation']> & { readonly reason: string | undefined }) | undefined
  readonly resumable: boolean
  readonly unreleased: readonly NodeCause[]
  /** The nodes that the plan has found blocked. */
  readonly blocked: readonly string[]
  readonly requests: Interventions
  /** The nodes that this process runs on, and the one that it has handed to its Job's next pod. */
  readonly ownNodes?: readonly string[]
  readonly handedOver: string | undefined
  /** Set if the run has left nodes for a resume, because its time has ended or because it was halted. */
  readonly isPostponed: boolean
  readonly endsWithWindow?: boolean | undefined
  halt(fix: string): Halt | undefined
  /** The error with which its round has stopped it. */
  readonly stop: unknown
  /** Why the operation has ended, with the last lines of the failing checks. */
  readonly why: string | undefined
}

/** Returns the nodes that are NotReady after their command has succeeded. A resume waits for them, whatever its options. */
function nodesNotBack({ record, nodes }: Released): string[] {
  const down = new Set(nodes.filter((node) => !hasReadyCondition(node)).map(({ metadata }) => metadata.name))
  const awaited = record.options.retirement ? [] : unfinishedCommands(record).filter(([, one]) => hasSucceeded(one))
  return awaited.map(([name]) => name).filter((name) => down.has(name))
}

function howToGoOn(end: Released): string {
  const { request, record, nodes } = end
  const suspects = suspectsOf(record, nodes)
  if (record.options.retirement && suspects.length > 0) return howToReplaceSuspects(request, suspects, record)
  const leftOut = record.operation?.result?.leftOut?.filter(({ reason }) => reason !== NodeReason.WindowClosed) ?? []
  const notBack = nodesNotBack(end)
  const also = isRepeatable(request) ? `${resumeFlags(request)} with ` : ''
  const until = request.isScheduled ? ', until twice --command-timeout has passed' : ''
  const choices = unfinishedCommands(record).map(([name, command]) => {
    const flags = `${also}--retry ${name} or --assume-done ${name}`
    if (leftOut.some((one) => one.name === name)) return `${name} stays cordoned until a run that can take it`
    if (command.vanished) return `that goes on without ${name}`
    if (mayStillRun(command)) return `${name} also needs ${flags}${until}`
    if (notBack.includes(name)) return `that waits for ${name} again, unless you add ${also}--skip ${name}`
    return hasSucceeded(command)
      ? `that waits for ${name} again, unless you add ${flags}`
      : `that runs it again for ${name}, unless you add ${also}--assume-done ${name}`
  })
  return [howToRepeat(request), ...choices, 'or give up with --abort'].join('; ')
}

function nextLineOf({ request, record }: Pick<Released, 'request' | 'record'>): NextLine {
  const retry = commandsThatMayRun(record).map(([name]) => name)
  return retry.length > 0 || !isRepeatable(request) ? { resume: true, retry } : {}
}

/** Returns how to repair the changed nodes, if some are suspect, or a service check has failed after the command has run. */
function repairOf({ request, record, nodes, account, resumable, ended }: Released): Repair | undefined {
  if (!resumable || record.options.retirement) return undefined
  const patched = suspectsOf(record, nodes).filter(
    (name) => isFinished(record.commands.get(name)) && !isSkipped(record, name),
  )
  const isAfterCommands = doneNodes(account).length > 0 && unfinishedCommands(record).length === 0
  const isLateFailure = ended?.reason === NodeReason.HealthCheckFailing && isAfterCommands
  return patched.length > 0 || isLateFailure ? repairOfNodes(request, record, patched) : undefined
}

function remedyOf(end: Released): string {
  const { request, record, nodes, account, resumable } = end
  const { reason, result: { obstacle } = {} } = end.ended ?? {}
  const goOn = repairOf(end)?.advice ?? howToGoOn(end)
  if (reason === NodeReason.OldPoolGrows) return remedyFor(reason, request.verb) ?? goOn
  const notBack = reason === NodeReason.NodeTimeout ? nodesNotBack(end) : []
  const repair = notBack.length > 0 ? `bring ${someOf(notBack)} back` : remedyFor(reason, request.verb, obstacle)
  const down = nodesDownAgain(record, nodes).filter((name) => !suspectsOf(record, nodes).includes(name))
  const others = namesOf(doneNodes(account)).filter((name) => !down.includes(name))
  const watched = others.length > 0 ? `, and watch ${someOf(others)}` : ''
  const doubt = down.length > 0 && `find out whether the command has taken ${someOf(down)} down${watched}`
  const next = resumable ? goOn : 'start a new run, because no node was drained'
  return [doubt, repair, next].filter(Boolean).join('; then ')
}

/** The failures that one node causes. After any other, such as failing pods or a failing check, the next node would fail too. */
const OF_ONE_NODE: ReadonlySet<string | undefined> = new Set([
  NodeReason.CommandFailed,
  NodeReason.DrainFailed,
  NodeReason.LateReboot,
  NodeReason.NodeNotEmpty,
  NodeReason.NodeTimeout,
  NodeReason.NodeUnreachable,
  NodeReason.NoRoom,
  NodeReason.PodMustStay,
  NodeReason.PreflightFailed,
  NodeReason.SetAside,
])

/** Returns the workers that have failed, are down or were refused their turn, if a run without them would get further. */
function nodesInTheWay({ record, blocked, ended, nodes }: Released): string[] {
  if (ended?.phase !== 'Failed' || !OF_ONE_NODE.has(ended.reason)) return []
  // A line that goes on with the same command could take down every other node as well.
  if (nodesDownAgain(record, nodes).length > 0) return []
  const leftOut = ended.result?.leftOut?.filter(({ reason }) => OF_ONE_NODE.has(reason)) ?? []
  // A node that is refused before its cordon has no turn that could have failed.
  const isRefused = ended.reason === NodeReason.PodMustStay || ended.reason === NodeReason.NoRoom
  const refused = isRefused ? blocked.filter((name) => !record.commands.has(name)) : []
  const names = new Set([...refused, ...namesOf(failedTurns(record)), ...leftOut.map(({ name }) => name)])
  const inTheWay = nodes
    .filter((node) => !isControlNode(node) && (names.has(node.metadata.name) || !hasReadyCondition(node)))
    .map(({ metadata }) => metadata.name)
    .filter((name) => !isSkipped(record, name))
  // A line that skips every node would succeed without having changed any.
  return record.nodes?.every((name) => inTheWay.includes(name) || isSkipped(record, name)) ? [] : inTheWay
}

function failure(end: Released): RunError {
  const { ended, why, resumable } = end
  const message = ended?.reason === NodeReason.SetAside ? 'the run has set nodes aside' : 'the run has failed'
  const repair = repairOf(end)
  const next = repair?.next ?? (resumable ? nextLineOf(end) : undefined)
  const skip = repair ? undefined : { nodes: nodesInTheWay(end), resumes: resumable }
  return new RunError('Failed', message, { why, fix: remedyOf(end), next, skip, isUnfinished: resumable })
}

/** Failed nodes go last, so a night may end before their turn. It must not pass for a sound one. */
function postponement(end: Released): RunError {
  const cause = end.endsWithWindow ? 'the window has closed' : 'the time of --until has passed'
  const left = leftNodes(end.account)
  const failed = left.filter(hasGoneWrong)
  const freezes = end.requests.freezes.map((freeze) => `runs stay frozen ${describeIntervention(freeze)}`)
  const why = [...describeCauses(failed.slice(0, MAX_NAMED_NODES)), ...freezes].join('; ') || undefined
  const message = `${cause}, with ${plural(left.length, 'node')} to go`
  return unfinished(failed.length > 0 ? 'Failed' : 'Postponed', message, {
    why,
    fix: howToGoOn(end),
    next: nextLineOf(end),
    reason: NodeReason.WindowClosed,
  })
}

function interruption(end: Released): RunError {
  const { request, record, requests, stop, resumable: isUnfinished } = end
  if (stop instanceof RunError) {
    const advice = { fix: stop.advice.fix, isUnfinished }
    return new RunError('Interrupted', `the run was stopped with its round: ${stop.message}`, advice)
  }
  const { message, nodes = [] } = record.operation ?? {}
  // The operation's own message only counts the steps of the nodes in progress.
  const last = someOf(nodes.flatMap((node) => (node.message ? `${node.name}: ${node.message}` : []))) || message
  const why = end.why ?? (last && `its last state was: ${withoutCodes(last)}`)
  const nextNight = request.isScheduled
    ? `; the next night goes on, unless \`kobe node freeze${clusterWords(request)}\` holds it`
    : ''
  const what = requests.cancel ? `cancelled ${describeIntervention(requests.cancel)}` : 'interrupted'
  const next = isUnfinished ? (repairOf(end)?.next ?? nextLineOf(end)) : undefined
  return new RunError('Interrupted', `the run was ${what}`, { why, fix: remedyOf(end) + nextNight, isUnfinished, next })
}

/** Returns the error for the nodes that are left. A schedule may run in the cluster, and then on another node each time, so its own node is none. */
export function leftOutError(
  end: Pick<Released, 'request' | 'account' | 'ownNodes' | 'handedOver'>,
): RunError | undefined {
  const { request, account, handedOver } = end
  const left = leftNodes(account)
  if (handedOver !== undefined)
    return new RunError('HandedOver', `only ${handedOver} is left, which Kobe runs on`, {
      fix: "nothing; the Job's next pod continues the run on another node",
    })
  if (left.length === 0 || (request.isScheduled && isOnlyOwnLeft(account, end))) return undefined
  const message = `${plural(left.length, 'node was', 'nodes were')} left out: ${someOf(namesOf(left), MAX_NAMED_NODES)}`
  const why = describeCauses(left.slice(0, MAX_NAMED_NODES)).join('. ') || undefined
  const again = isRepeatable(request) ? 'repeat your command line' : 'start a new run that names them with --node'
  return unfinished('Failed', message, { why, fix: `remove the cause, and ${again}` })
}

export function unreleasedError({ request, unreleased }: Pick<Released, 'request' | 'unreleased'>): RunError {
  const line = `kobe node ${request.verb} ${request.verb === 'retire' && request.mode !== 'abort' ? '--resume' : '--abort'}`
  const message = `the cluster does not let Kobe remove its marks from ${someOf(namesOf(unreleased))}`
  return unfinished('Failed', message, {
    why: unreleased[0]?.why,
    fix: `${remedyFor(NodeReason.NodeWriteRefused)}; then run \`${line}${clusterWords(request)}\``,
    reason: NodeReason.NodeWriteRefused,
  })
}

/** The error lists the outcomes of the unfinished commands, because the record in the cluster may not have them. */
export function lostError(
  run: Pick<Released, 'request' | 'record'>,
  ofLock: string | undefined,
  ofServer: string | undefined,
): RunError {
  const outcomes = unfinishedCommands(run.record).map(
    ([name, one]) => `${name} was left cordoned: ${describeOutcome(one)}`,
  )
  const message = `the run has lost ${ofLock ? 'its lock' : 'the API server'}, and could not clean up`
  const fix = `unless somebody else has taken over, ${howToRepeat(run.request)}, or give up with --abort`
  const reason = ofLock && NodeReason.ClusterBusy
  return unfinished('Lost', message, { why: [ofLock ?? ofServer, ...outcomes].join('; '), fix, reason })
}

export function errorOfRun(end: Released): RunError | undefined {
  const { ended, unreleased, resumable } = end
  if (ended?.phase === 'Succeeded' && unreleased.length > 0) return unreleasedError(end)
  if (end.isPostponed) return end.halt(howToGoOn(end))?.error ?? postponement(end)
  if (ended?.phase === 'Succeeded' && (!resumable || end.handedOver)) return leftOutError(end)
  return ended && ended.phase !== 'Cancelled' ? failure(end) : interruption(end)
}
