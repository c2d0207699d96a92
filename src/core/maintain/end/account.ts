/**
 * Says what has become of every node that a run has chosen. The terminal, the exit code, JSON, the report, `status`, the
 * receipts, the history and the notifications all come from this account.
 */

import type { Node } from '../../../api/builtin/node.ts'
import { parseDuration } from '../../../api/duration.ts'
import {
  accountOfLeftOut,
  describeOutcomes,
  IS_ANNOTATED,
  MAX_NAMED_NODES,
  type NodeAccount,
} from '../../../api/node-outcomes.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { DEFAULT_JOB_TIMEOUT } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { OperationResult } from '../../../api/v1alpha1/operation-result.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { plural } from '../../../base/plural.ts'
import { someOf } from '../../../base/some-of.ts'
import { nodeSaysDoNotDisrupt } from '../../drain/do-not-disrupt.ts'
import { momentOf } from '../../nodes/state/run-facts.ts'
import { blamedNodes } from '../../nodes/state/suspect.ts'
import { nodesLeftWithOtherCommand, outdatedNodes } from '../command/changed-command.ts'
import { describeControlNodes, lackingControlNodes } from '../receipts/change-standing.ts'
import { hasHadChange, receiptFor } from '../receipts/receipts.ts'
import { type CommandRecord, changeOf, failureOf, isFinished, isSkipped, type RunRecord } from '../record/record.ts'
import { isInSelection } from '../retire/retired-nodes.ts'
import { retirementResult } from '../retire/retirement-checks.ts'
import { describeOutcome, hasSucceeded, mayStillRun } from '../turns/command-stage.ts'
import { failedTurns } from '../turns/failures.ts'
import {
  isSuspectOfRun,
  leftCordonsOf,
  nodeChanges,
  nodesByName,
  nodesDownAgain,
  suspectsOfRun,
} from '../turns/node-changes.ts'
import { staysCordoned } from './plan-run-end.ts'

export interface Account {
  readonly nodes: readonly NodeAccount[]
  /** The nodes that stay cordoned, also those that an earlier run has left so. */
  readonly cordoned: readonly string[]
  /** Whether Kobe keeps any of them cordoned, as opposed to somebody else. */
  readonly hasOwnCordons?: boolean
  /** The nodes that have joined the cluster since the run chose its own. */
  readonly joined: readonly string[]
  /** The nodes for which `--only-if` has said that they need no work. */
  readonly unneeded: readonly string[]
  /** The nodes that lack the change by now, and that this run is not going to take. */
  readonly dueNext: readonly string[]
  /** Set if `--only-if` has not been asked about those, because the run was refused. */
  readonly isUnasked?: boolean
  /** The nodes that the run's selectors do not match, and on which the last run of its named change has gone wrong. */
  readonly failedElsewhere: readonly string[]
  /** The control nodes that lack the change, because a run takes only workers by default. */
  readonly controlNodes: readonly string[]
  readonly isRetirement: boolean
}

interface Observed {
  readonly nodes: readonly Node[]
  readonly now: number
  /** Whether a process is working on the run. It is absent if the caller is that process, and is about to release the nodes. */
  readonly isAlive?: boolean
  /** The nodes that the plan leaves out, if no operation has begun. */
  readonly leftOut?: OperationResult['leftOut']
  /** The answers of `--only-if`. Without them, a node that lacks the change is not known to be due. */
  readonly unneeded?: readonly string[] | undefined
}

type Finding = Omit<NodeAccount, 'node' | 'time'>

const left = (outcome: NodeAccount['outcome'], why?: string): Finding => omitUndefined({ outcome, isLeft: true, why })

export const suspectsOf = ({ operation }: RunRecord, nodes: readonly Node[]): readonly string[] =>
  operation?.result?.suspects ?? suspectsOfRun(nodes)

/** Collects once what the findings look up, so that the account of 2,000 nodes takes linear time. */
function factsOf(record: RunRecord, { nodes, now, isAlive = false, leftOut }: Observed) {
  const { operation, cluster, options } = record
  // A retirement repairs no node. If it has succeeded, a suspect node is from an earlier run.
  const isRetirementDone = options.retirement !== undefined && operation?.phase === 'Succeeded'
  const changes = nodeChanges(record, nodes)
  const blamed = cluster?.operation ? blamedNodes(cluster.operation) : []
  return {
    record,
    now,
    changes,
    blamed: [...blamed, ...(operation?.result?.suspects ?? [])].filter((name) => record.commands.has(name)),
    byName: nodesByName(nodes),
    vanished: new Set(
      changes.vanished.filter((name) => !(options.retirement && isFinished(record.commands.get(name)))),
    ),
    suspects: new Set(isRetirementDone ? [] : [...suspectsOf(record, nodes), ...blamed]),
    failed: new Map(failedTurns(record).map(({ node, why }) => [node, why])),
    leftOut: new Map((leftOut ?? operation?.result?.leftOut ?? []).map((one) => [one.name, one])),
    inProgress: new Set(isAlive ? cluster?.operation?.batch?.nodes.map(({ name }) => name) : []),
    withOtherCommand: new Set(nodesLeftWithOtherCommand(record)),
    dueAgain: new Set(outdatedNodes(record)),
    downAgain: new Set(nodesDownAgain(record, nodes)),
  }
}

type Facts = ReturnType<typeof factsOf>

const EARLIER_COMMAND = 'it has had an earlier command or other arguments'

function ofFinished({ withOtherCommand, downAgain }: Facts, name: string, { outcome }: CommandRecord): Finding {
  const down = downAgain.has(name) && { why: 'it has gone down after its command' }
  if (outcome === 'Assumed') return { outcome: 'Assumed', ...down }
  return withOtherCommand.has(name)
    ? { outcome: 'Outdated', why: EARLIER_COMMAND, ...down }
    : { outcome: 'Succeeded', ...down }
}

const isUnverified = ({ retry: _runsAgain, ...command }: CommandRecord): boolean => hasSucceeded(command)

export function describeUnfinished(command: CommandRecord): string {
  if (mayStillRun(command)) return `${describeOutcome(command)}; it may still be running`
  return describeOutcome(command) + (isUnverified(command) ? ', but the run has not seen it come back healthy' : '')
}

function ofUnfinished({ record, failed }: Facts, name: string, command: CommandRecord): Finding {
  const why = mayStillRun(command) ? undefined : (failureOf(record, name)?.why ?? failed.get(name))
  if (why !== undefined) return left('Failed', why)
  return left(mayStillRun(command) || isUnverified(command) ? 'Unknown' : 'Failed', describeUnfinished(command))
}

/** Each new Job on a node begins the planner's wait anew, so the receipt keeps when the first one began. */
function jobWaitOf({ record: { cluster, options }, byName, now }: Facts, name: string): Finding | undefined {
  const [wait, node] = [cluster?.jobWaits?.find((one) => one.name === name), byName.get(name)]
  if (wait === undefined || node === undefined) return undefined
  const sinceMs = Math.min(
    ...[wait.since, receiptFor(node, changeOf(options))?.waitsSince].map((at) => momentOf(at, now)),
  )
  const isOverdue = now - sinceMs >= (parseDuration(options.jobTimeout ?? DEFAULT_JOB_TIMEOUT) ?? 0)
  const since = formatTimestamp(sinceMs)
  const why = `it runs a long job, for which Kobe has waited since ${since}`
  return { ...left('Blocked', why), reason: NodeReason.WaitingForJobs, jobWait: { since, isOverdue } }
}

function obstacleOf(facts: Facts, name: string): Finding | undefined {
  const { blocked = {} } = facts.record
  return jobWaitOf(facts, name) ?? (Object.hasOwn(blocked, name) ? left('Blocked', blocked[name]) : undefined)
}

function ofUntouched(facts: Facts, name: string): Finding {
  const { record, failed, leftOut, dueAgain } = facts
  const failure = failureOf(record, name)
  const obstacle = obstacleOf(facts, name)
  const why = failure?.why ?? failed.get(name)
  if (why !== undefined) return left(failure?.isBlocked || obstacle ? 'Blocked' : 'Failed', why)
  const cause = leftOut.get(name)
  // `ofExcluded` has dealt with the nodes that the user has excluded, so this one is left whatever its word is.
  if (cause && cause.reason !== NodeReason.WindowClosed) return { ...accountOfLeftOut(cause), isLeft: true }
  return obstacle ?? (dueAgain.has(name) ? left('Outdated', EARLIER_COMMAND) : left('Pending'))
}

/** A retirement promises empty nodes, so a skipped one that still has pods counts as left. */
function ofExcluded({ record, leftOut, byName }: Facts, name: string): Finding | undefined {
  const { message = 'it is named with --skip', reason } = leftOut.get(name) ?? {}
  if (isSkipped(record, name))
    return reason === NodeReason.DrainSkipped ? left('Skipped', message) : { outcome: 'Skipped', why: message }
  const isAnnotated = record.options.scheduled && nodeSaysDoNotDisrupt(byName.get(name)?.metadata.annotations)
  return isAnnotated && !record.commands.has(name) ? { outcome: 'Skipped', why: `it ${IS_ANNOTATED}` } : undefined
}

function ofTurn(facts: Facts, name: string): Finding {
  const { record, suspects, failed } = facts
  const command = record.commands.get(name)
  const cause = record.cluster?.operation?.suspicion?.cause ?? failed.get(name)
  if (suspects.has(name)) return left('Suspect', cause ?? 'its command has probably broken it')
  if (command === undefined) return ofUntouched(facts, name)
  return (isFinished(command) ? ofFinished : ofUnfinished)(facts, name, command)
}

function findingOf(facts: Facts, name: string): Finding {
  const command = facts.record.commands.get(name)
  if (facts.vanished.has(name)) return { outcome: 'Vanished' }
  const excluded = ofExcluded(facts, name)
  if (excluded !== undefined) return excluded
  if (facts.inProgress.has(name) && !isFinished(command) && !facts.failed.has(name)) return left('InProgress')
  return ofTurn(facts, name)
}

/**
 * Returns the findings about the nodes whose turn has ended, even if the user has excluded them since. Once the process `isOver`,
 * so is every turn that it has begun. A node that is still being tested as suspect has no finding yet.
 */
export function endedTurns(record: RunRecord, observed: Observed, isOver: boolean): NodeAccount[] {
  const { commands, cluster: { operation: lock } = {} } = record
  const facts = factsOf(record, observed)
  const begun = [...commands].flatMap(([name, command]) => (isOver || isFinished(command) ? name : []))
  const failed = [...(lock?.failures ?? []).map(({ name }) => name), ...(isOver ? facts.failed.keys() : [])]
  return [...new Set([...begun, ...failed, ...facts.blamed])]
    .map((node) => ({ node, ...ofTurn(facts, node) }))
    .filter(({ node, outcome }) => outcome !== 'Suspect' || facts.blamed.includes(node))
}

/** Returns the nodes that a run which began now would choose by their receipts. Otherwise nobody would hear of them while this run is stuck. */
function dueNow(record: RunRecord, { nodes, now, unneeded }: Observed): string[] {
  const { options, selection } = record
  const isByReceipts = (options.olderThan ?? options.isAppliedOnce) && selection.restart?.when !== 'Required'
  if (!isByReceipts || unneeded === undefined) return []
  const asOfNow = { ...record, startedAt: formatTimestamp(now) }
  const isExcluded = ({ metadata: { name, annotations } }: Node): boolean =>
    isSkipped(record, name) ||
    (options.scheduled ? nodeSaysDoNotDisrupt(annotations) : isFinished(record.commands.get(name)))
  return nodes
    .filter((node) => isInSelection(selection, node) && !isExcluded(node) && !hasHadChange(asOfNow, node, now))
    .map(({ metadata }) => metadata.name)
}

const NEEDS_A_PERSON: readonly NodeAccount['outcome'][] = ['Failed', 'Suspect', 'Unknown', 'Blocked']

function failedElsewhere({ options: { change }, selection }: RunRecord, nodes: readonly Node[]): string[] {
  if (change === undefined) return []
  return nodes
    .filter((node) => !isInSelection(selection, node))
    .filter((node) => NEEDS_A_PERSON.includes(receiptFor(node, change)?.outcome ?? 'Pending'))
    .map(({ metadata }) => metadata.name)
}

/** Whether a node is cordoned by a run, and stays so. */
export const isKeptCordoned = (node: Node, record: RunRecord | undefined): boolean =>
  staysCordoned(node, record) || isSuspectOfRun(node) || leftCordonsOf(node).length > 0

/** Whether it is, or has had a command under somebody else's cordon. */
export const isLeftCordoned = (node: Node, record: RunRecord | undefined): boolean =>
  isKeptCordoned(node, record) ||
  (node.spec?.unschedulable === true &&
    !record?.options.retirement &&
    record?.commands.has(node.metadata.name) === true)

export function accountOf(record: RunRecord, observed: Observed): Account {
  const { nodes, unneeded = [] } = observed
  const facts = factsOf(record, observed)
  const accounts = (record.nodes ?? []).map((node) => {
    const { endedAt } = record.commands.get(node) ?? {}
    return omitUndefined<NodeAccount>({
      node,
      ...findingOf(facts, node),
      time: endedAt && formatTimestamp(Date.parse(endedAt)),
    })
  })
  // A process that was killed has not lifted the cordon of the node that it was draining.
  const isAbandoned = ({ metadata, spec }: Node): boolean =>
    observed.isAlive === false &&
    spec?.unschedulable === true &&
    metadata.annotations?.[Annotation.maintenanceCordon] !== undefined &&
    !isFinished(record.commands.get(metadata.name))
  const isCordoned = (node: Node): boolean =>
    (isLeftCordoned(node, record) || isAbandoned(node)) && !facts.inProgress.has(node.metadata.name)
  const isRetirement = record.options.retirement !== undefined
  const { joined } = isRetirement ? retirementResult(record, nodes, false) : facts.changes
  const named = new Set([...joined, ...unneeded, ...accounts.flatMap(({ node, isLeft }) => (isLeft ? node : []))])
  return {
    nodes: accounts,
    cordoned: nodes.filter(isCordoned).map(({ metadata }) => metadata.name),
    hasOwnCordons: nodes.some((node) => isKeptCordoned(node, record)),
    joined,
    unneeded,
    dueNext: dueNow(record, observed).filter((name) => !named.has(name)),
    failedElsewhere: failedElsewhere(record, nodes),
    controlNodes: lackingControlNodes(record, nodes, observed.now),
    isRetirement,
  }
}

export const doneNodes = ({ nodes }: Pick<Account, 'nodes'>): NodeAccount[] =>
  nodes.filter(({ outcome, isLeft }) => !isLeft && outcome !== 'Skipped' && outcome !== 'Vanished')

export const leftNodes = ({ nodes }: Pick<Account, 'nodes'>): NodeAccount[] => nodes.filter(({ isLeft }) => isLeft)

const listed = (title: string, names: readonly string[]): string[] =>
  names.length === 0 ? [] : [`${title}: ${someOf(names, MAX_NAMED_NODES)}`]

/** Returns the sentences of an account, without the last full stop. The terminal lists the cordons itself, with their causes. */
export function describeAccount(
  account: Account,
  {
    namesCordons = true,
    explained = [],
  }: { namesCordons?: boolean; explained?: readonly NodeAccount[] | undefined } = {},
): string {
  const { nodes, cordoned, joined, unneeded, dueNext, isRetirement } = account
  return [
    ...(nodes.length > 0 ? [`${doneNodes(account).length} of ${plural(nodes.length, 'node')} done`] : []),
    ...describeOutcomes(nodes.filter((one) => !explained.includes(one))),
    ...listed(`Joined during the run, and not ${isRetirement ? 'retired' : 'maintained'}`, joined),
    ...listed('Not needed, as --only-if says', unneeded),
    ...listed(`Due in the next run${account.isUnasked ? ', unless --only-if says otherwise' : ''}`, dueNext),
    ...listed('Failed in an earlier run, and not selected', account.failedElsewhere),
    ...(account.controlNodes.length > 0 ? [describeControlNodes(account.controlNodes)] : []),
    ...listed('Still cordoned', namesCordons ? cordoned : []),
  ].join('. ')
}
