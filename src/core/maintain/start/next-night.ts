/**
 * Decides which nodes a schedule takes when it continues an unfinished run. A node that fails or is blocked every night
 * keeps the run unfinished, and must not keep the other nodes from their next patch.
 */

import { MAX_LISTED } from '../../../api/v1alpha1/operation-result.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { RolloutPlan } from '../../nodes/state/cluster-insight.ts'
import { truncate } from '../../nodes/state/step-view.ts'
import { afterRun } from '../record/lifetimes.ts'
import { type CommandRecord, isFinished, isSetAside, isWrittenOff, type RunRecord } from '../record/record.ts'
import { failuresOf, withFailures } from '../turns/failures.ts'

export const plannedNodes = ({ batches }: RolloutPlan): string[] =>
  batches.flatMap(({ nodes }) => nodes.map(({ name }) => name))

/** Returns the nodes whose turn the plan expects to fail or to wait. */
export const blockedNodes = ({ batches }: RolloutPlan): string[] =>
  batches.flatMap(({ nodes, waitsFor }) =>
    nodes.flatMap(({ name, findings }) => (waitsFor.length > 0 || findings.some(({ blocks }) => blocks) ? name : [])),
  )

/** Returns the record with the drains that the plan expects to fail. The whole record is written often, so their number is limited. */
export function withBlockedNodes(record: RunRecord, { batches }: RolloutPlan): RunRecord {
  const blocked = batches
    .flatMap(({ nodes }) => nodes)
    .flatMap(({ name, findings }) =>
      findings
        .filter(({ blocks }) => blocks)
        .slice(0, 1)
        .map(({ message }) => [name, truncate(message)]),
    )
  return blocked.length === 0 ? record : { ...record, blocked: Object.fromEntries(blocked.slice(0, MAX_LISTED)) }
}

/** Returns the nodes that the plan has to leave out, that are blocked or set aside, or whose drain has failed before. */
export function stuckNodes(record: RunRecord, plan: RolloutPlan): ReadonlySet<string> {
  const { commands, cluster, nodes = [] } = record
  const undrained = [...blockedNodes(plan), ...(cluster?.failedNodes ?? [])].filter((name) => !commands.has(name))
  const setAside = nodes.filter((name) => isSetAside(record, name))
  return new Set([...undrained, ...setAside, ...plan.leftOut.map(({ node }) => node)])
}

/**
 * Returns the record of a new run that has yet to choose its nodes. It inherits the unfinished commands, the failures,
 * and what the old run knows of the workloads. No finished node carries over, so the new run begins with one node and
 * proves its change anew.
 */
export function startedAnew(record: RunRecord, start: Pick<RunRecord, 'id' | 'startedAt' | 'options'>): RunRecord {
  // A digest is salted with the ID of its run, so it would never match again.
  const commands = [...record.commands].flatMap(([name, { digest: _spent, ...command }]): [string, CommandRecord][] =>
    isFinished(command) || isWrittenOff(command) ? [] : [[name, command]],
  )
  const next = omitUndefined<RunRecord>({
    ...afterRun(record),
    ...start,
    parts: [],
    commands: new Map(commands),
    operation: record.operation?.finishedAt === undefined ? record.operation : undefined,
  })
  return withFailures(next, failuresOf(record))
}

/**
 * Returns those of the chosen nodes that go last, because an earlier night has finished them. With `--until`, the others
 * would otherwise never get a turn. If no other node waits, the usual order applies.
 */
export function retakenNodes(record: RunRecord, chosen: readonly string[], stuck: ReadonlySet<string>): string[] {
  const earlier = new Set([...(record.retaken ?? []), ...(record.outdated ?? [])])
  const isRetaken = (name: string): boolean => earlier.has(name) || isFinished(record.commands.get(name))
  return chosen.some((name) => !isRetaken(name) && !stuck.has(name)) ? chosen.filter(isRetaken) : []
}
