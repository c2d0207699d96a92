/** Keeps the record of the workers that `--max-failed` applies to, and decides when a resumed run tries them again. */

import type { Node } from '../../../api/builtin/node.ts'
import { hasReadyCondition, isControlNode } from '../../../api/node-facts.ts'
import type { OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import {
  type Failure,
  failureOf,
  isFinished,
  isOfPresentPart,
  isSetAside,
  type RunRecord,
  withCommand,
} from '../record/record.ts'
import { describeOutcome, hasFailed, hasSucceeded, mayStillRun } from './command-stage.ts'
import { currentBootId, isSuspectOfRun } from './node-changes.ts'

export const failuresOf = (record: RunRecord): [string, Failure][] =>
  Object.keys(record.failures ?? {}).flatMap((name) => {
    const failure = failureOf(record, name)
    return failure ? [[name, failure]] : []
  })

export function withFailures(record: RunRecord, failures: readonly (readonly [string, Failure])[]): RunRecord {
  return omitUndefined<RunRecord>({
    ...record,
    failures: failures.length > 0 ? Object.fromEntries(failures) : undefined,
  })
}

/** Copies the planner's verdicts into the record, in which they outlast the operation. */
export function withVerdicts(record: RunRecord, { failures = [] }: Pick<OperationLock, 'failures'> = {}): RunRecord {
  const added = failures.map(({ name, message, verdict }): [string, Failure] => [
    name,
    omitUndefined<Failure>({
      why: message,
      isBlocked: verdict === 'Blocked' || undefined,
      hasBegun: record.commands.has(name) || undefined,
      wasFirst: failureOf(record, name)?.wasFirst,
      turn: verdict === 'OverLimit' ? 'First' : 'None',
    }),
  ])
  return added.length === 0 ? record : withFailures(record, [...failuresOf(record), ...added])
}

/**
 * Returns the record in which the command that has failed as the first of the last night counts against `--max-failed`.
 * Otherwise a single node with a full disk would go first every night, and no other would ever be patched.
 */
export function withFirstFailure(record: RunRecord, nodes: ReadonlyMap<string, Node>): RunRecord {
  const lastNight = [...record.commands].filter(([, command]) => isOfPresentPart(record, command))
  if (lastNight.some(([, command]) => isFinished(command)))
    return withFailures(
      record,
      failuresOf(record).map(([name, { wasFirst: _cleared, ...failure }]) => [name, failure]),
    )
  const added = lastNight.flatMap(([name, command]): [string, Failure][] => {
    const node = nodes.get(name)
    const isSound = node !== undefined && hasReadyCondition(node) && !isSuspectOfRun(node) && !isControlNode(node)
    const isNew = !!record.options.maxFailed && hasFailed(command) && failureOf(record, name)?.hasBegun === undefined
    return isSound && isNew
      ? [[name, { why: describeOutcome(command), hasBegun: true, wasFirst: true, turn: 'Last' }]]
      : []
  })
  return withFailures(record, [...failuresOf(record), ...added])
}

function nextTurn({ commands, options }: RunRecord, node: Node): Failure['turn'] {
  const command = commands.get(node.metadata.name)
  if (!hasReadyCondition(node) || (command && mayStillRun(command))) return 'None'
  // A node that has come back since only has to be verified. Until then it would keep its cordon for nothing.
  const isBack = command && hasSucceeded(command) && (!options.reboots || currentBootId(node) !== command.bootId)
  return isBack ? 'First' : 'Last'
}

/**
 * Returns the record of a resumed run with the next turn of each failed node. If more nodes have failed than the limit
 * allows, none is set aside. Nor is one of the `named` nodes, about which the user has decided.
 */
export function withNextTurns(
  record: RunRecord,
  nodes: ReadonlyMap<string, Node>,
  named: readonly string[],
): RunRecord {
  const { maxFailed = 0 } = record.options
  const present = failuresOf(record).filter(([name]) => nodes.has(name))
  const isWithinLimit = maxFailed > 0 && present.filter(([, { isBlocked }]) => !isBlocked).length <= maxFailed
  const failures = present.map(([name, failure]): [string, Failure] => {
    const node = nodes.get(name)
    return [
      name,
      { ...failure, turn: node && isWithinLimit && !named.includes(name) ? nextTurn(record, node) : 'First' },
    ]
  })
  return failures.reduce(
    (next, [name, { turn }]) => {
      const command = next.commands.get(name)
      return command && turn === 'Last' ? withCommand(next, name, { ...command, retry: true }) : next
    },
    withFailures(record, failures),
  )
}

/** Returns how many of these nodes may fail to answer `--only-if`. An earlier failure of one of them does not count twice. */
export function roomForFailures(record: RunRecord, asked: readonly Node[]): number {
  const names = new Set(asked.map(({ metadata }) => metadata.name))
  const others = failuresOf(record).filter(([name, { isBlocked }]) => !isBlocked && !names.has(name))
  return Math.max(0, (record.options.maxFailed ?? 0) - others.length)
}

/** Returns the nodes that the run goes on without, by `--skip` or `--max-failed`. */
export function setAsideNodes(record: RunRecord): { node: string; why: string }[] {
  const down = record.operation?.result?.leftOut?.filter(({ reason }) => reason === NodeReason.SetAside) ?? []
  const causes = new Map([
    ...down.map(({ name, message }) => [name, message] as const),
    ...failuresOf(record).flatMap(([name, { why }]) => (isSetAside(record, name) ? [[name, why] as const] : [])),
    ...(record.options.skip ?? []).map((name) => [name, 'it is named with --skip'] as const),
  ])
  return [...causes].map(([node, why]) => ({ node, why }))
}

/** Returns the nodes that have failed in their last turn, or after it. */
export const failedTurns = ({ operation }: RunRecord): { node: string; why: string }[] =>
  (operation?.nodes ?? [])
    .filter(({ step }) => step === 'Failed')
    .map(({ name, message = '' }) => ({ node: name, why: message }))

/**
 * Returns the record in which a finished node that has stopped the ended operation is no longer finished. A suspect
 * node stays finished, because it gets no further command until a person has decided about it.
 */
export function withWithdrawnSuccesses(record: RunRecord): RunRecord {
  const { suspects = [] } = record.operation?.result ?? {}
  let next = record
  for (const { node, why } of record.cluster?.operation ? [] : failedTurns(record)) {
    const command = record.commands.get(node)
    if (!command || !isFinished(command) || command.retirement || suspects.includes(node)) continue
    const { finalBootId: _withdrawn, alive: _notAnyMore, ...unfinished } = command
    next = withCommand(next, node, { ...unfinished, failure: why })
    next = withFailures(next, [...failuresOf(next), [node, { why, hasBegun: true, turn: 'First' }]])
  }
  return next
}
