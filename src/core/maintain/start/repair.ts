/** Decides which nodes get a command again: a corrected one after it has broken some, and any whose outcome is unknown. */

import type { Node } from '../../../api/builtin/node.ts'
import { parseDuration } from '../../../api/duration.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { someOf } from '../../../base/some-of.ts'
import { momentOf } from '../../nodes/state/run-facts.ts'
import { nodesWithSameCommand } from '../command/changed-command.ts'
import { isSameCommand } from '../command/command-digest.ts'
import { howToRepeat, isRepeatable, type MaintainRequest, type NextLine, resumeFlags } from '../maintain-request.ts'
import { lastTurnOf } from '../receipts/last-turn.ts'
import { receiptFor } from '../receipts/receipts.ts'
import {
  type CommandRecord,
  failureOf,
  isFinished,
  isSameChange,
  isSkipped,
  type RunRecord,
  withCommand,
} from '../record/record.ts'
import { mayStillRun } from '../turns/command-stage.ts'
import { isSuspectOfRun, nodesByName } from '../turns/node-changes.ts'
import { changeOfRequest } from './going-ahead.ts'
import { resumedRecord } from './resume.ts'

/** Returns the command of this change that a suspect node has had, if the run can take that node. A later run may have found it suspect. */
function breakerOf(
  node: Node,
  change: string,
  record: RunRecord | undefined,
): { digest?: string; run: string } | undefined {
  const { name } = node.metadata
  const command = record?.commands.get(name)
  if (record && command) return isFinished(command) ? { ...command, run: record.id } : undefined
  const isTaken = record?.nodes?.includes(name) !== false && isSameChange(lastTurnOf(node)?.change ?? '', change)
  return isTaken ? receiptFor(node, change) : undefined
}

/**
 * Returns the suspect nodes that another command has broken than the line has now, if that line continues a run by itself. They
 * get the corrected command first. `digestIn` returns the digest that the present command would have had in a run.
 */
export function suspectsToRepair(
  request: MaintainRequest,
  record: RunRecord | undefined,
  nodes: readonly Node[],
  digestIn: (run: string) => string,
): string[] {
  if (!isRepeatable(request) || request.command.length === 0) return []
  const skipped = [request.options, request.isNextNight ? undefined : record?.options].flatMap((one) => one?.skip ?? [])
  const decided = [...skipped, ...request.retry, ...request.assumeDone]
  const present = new Map<string, string>()
  return nodes.filter(isSuspectOfRun).flatMap((node) => {
    const { digest, run = '' } = breakerOf(node, changeOfRequest(request), record) ?? {}
    const isOpen = digest !== undefined && !decided.includes(node.metadata.name)
    return isOpen && !isSameCommand(digest, present.getOrInsertComputed(run, digestIn)) ? node.metadata.name : []
  })
}

/** Returns when a schedule may run a command again whose outcome is unknown, in epoch milliseconds. */
export const repeatableAt = ({ options }: RunRecord, { startedAt }: CommandRecord): number =>
  momentOf(startedAt, Number.POSITIVE_INFINITY) + 2 * (parseDuration(options.commandTimeout) ?? 0)

/**
 * Returns the record of a resume. A change that recurs can be repeated by its nature, so a schedule runs a command again that
 * must have ended by now. That node goes first, unless it has failed: a command that always hangs there would hold all others.
 */
export function resumedWithRepeats(
  before: RunRecord,
  nodes: readonly Node[],
  request: MaintainRequest,
  now: number,
): RunRecord {
  const resumed = resumedRecord(before, nodes, request, now)
  const ready = nodesByName(request.isScheduled ? nodes.filter(hasReadyCondition) : [])
  const unknown = [...resumed.commands].filter(
    ([name, one]) =>
      !isFinished(one) &&
      mayStillRun(one) &&
      ready.has(name) &&
      !isSkipped(resumed, name) &&
      now >= repeatableAt(resumed, one),
  )
  if (unknown.length === 0) return resumed
  const failed = unknown.filter(([name, { outcome }]) => outcome === 'TimedOut' || failureOf(resumed, name))
  const first = unknown.filter((one) => !failed.includes(one)).map(([name]) => name)
  const marked = failed.reduce((record, [name, one]) => withCommand(record, name, { ...one, retry: true }), before)
  return resumedRecord(marked, nodes, { ...request, retry: [...request.retry, ...first] }, now)
}

/** Adds every node whose command has run to the nodes to retry, if the request has `--retry-changed`. */
export function withChangedRetried(request: MaintainRequest, record: RunRecord | undefined): MaintainRequest {
  const spared = [...request.assumeDone, ...(request.options.skip ?? []), ...(record?.options.skip ?? [])]
  const changed = [...((request.retriesChanged && record?.commands) || [])].flatMap(([name, command]) =>
    command.outcome === undefined || spared.includes(name) ? [] : name,
  )
  return changed.length === 0 ? request : { ...request, retry: [...new Set([...request.retry, ...changed])] }
}

export interface Repair {
  readonly advice: string
  readonly next: NextLine
}

/** Returns how to run a corrected command on the suspect nodes, or on all changed nodes if nothing speaks for those. */
export function repairOfNodes(request: MaintainRequest, record: RunRecord, suspects: readonly string[]): Repair {
  const { commands, operation } = record
  const finished = [...commands].flatMap(([name, one]) => (isFinished(one) ? name : []))
  const others = suspects.length === 0 ? finished : nodesWithSameCommand(record, suspects)
  const retriesAll = suspects.length === 0 || (others.length > 0 && operation?.result?.isChangeInDoubt === true)
  const retries = [...suspects.flatMap((name) => ['--retry', name]), ...(retriesAll ? ['--retry-changed'] : [])]
  const flags = [resumeFlags(request), ...retries].join(' ')
  const aboutOthers = retriesAll
    ? 'where the failing workload was never tried, so --retry-changed corrects those too'
    : 'and --retry-changed would correct those too'
  const correct = isRepeatable(request)
    ? `correct the command, and repeat your command line; to run the same command again, add ${flags}`
    : `continue with ${flags} and a corrected command`
  const ofCheck = [
    `if the command is the cause, correct it and run it again on ${someOf(others)} with ${flags}`,
    `otherwise ${howToRepeat(request)}`,
  ]
  const ofSuspects = [
    correct,
    ...(others.length === 0 ? [] : [`it has also run on ${someOf(others)}, ${aboutOthers}`]),
    'if you have repaired a node by hand or accept it as it is, use --assume-done in place of --retry',
  ]
  const choices = suspects.length === 0 ? ofCheck : ofSuspects
  const next = { resume: true, retry: suspects, ...(retriesAll && { retryChanged: true }) } as const
  return { advice: [...choices, 'or give up with --abort'].join('; '), next }
}
