/** Finds the nodes that got other arguments or another script than the command has now, and gives them another turn under a schedule. */

import type { Node } from '../../../api/builtin/node.ts'
import { someOf } from '../../../base/some-of.ts'
import { type MaintainRequest, refusal } from '../maintain-request.ts'
import { standingOf } from '../receipts/receipts.ts'
import { type CommandRecord, changeOf, isFinished, isSetAside, isWrittenOff, type RunRecord } from '../record/record.ts'
import { isInSelection } from '../retire/retired-nodes.ts'
import { hasSucceeded } from '../turns/command-stage.ts'
import { suspectsOfRun } from '../turns/node-changes.ts'
import { coversScripts, isSameCommand } from './command-digest.ts'

/** Returns the nodes whose command has succeeded with other arguments. A command without a digest counts as the same. */
export const nodesWithOtherCommand = ({ commands, options }: RunRecord): string[] =>
  [...commands].flatMap(([name, one]) =>
    hasSucceeded(one) &&
    !isWrittenOff(one) &&
    !isSameCommand(one.digest ?? options.commandDigest, options.commandDigest)
      ? name
      : [],
  )

/** Returns those of them that count as done, or will, without getting the present command. */
export const nodesLeftWithOtherCommand = (record: RunRecord): string[] =>
  nodesWithOtherCommand(record).filter((name) => !record.commands.get(name)?.retry)

/** Returns the other finished nodes that have had the same command as one of the suspect nodes, with the same arguments. */
export function nodesWithSameCommand({ commands }: RunRecord, suspects: readonly string[]): string[] {
  const digests = suspects.map((name) => commands.get(name)?.digest)
  return [...commands].flatMap(([name, one]) =>
    isFinished(one) && !suspects.includes(name) && digests.some((digest) => isSameCommand(digest, one.digest))
      ? name
      : [],
  )
}

/** Returns the record in which the nodes with other arguments are due again. A suspect node is left for a person to decide about. */
export function withChangedCommand(record: RunRecord, nodes: readonly Node[]): RunRecord {
  const suspects = new Set(suspectsOfRun(nodes))
  const present = new Set(nodes.map(({ metadata }) => metadata.name))
  const due = new Set(
    nodesWithOtherCommand(record).filter(
      (name) => present.has(name) && !suspects.has(name) && !isSetAside(record, name),
    ),
  )
  if (due.size === 0) return record
  const commands = new Map(
    [...record.commands].flatMap(([name, one]): [string, CommandRecord][] => {
      if (!due.has(name)) return [[name, one]]
      return isFinished(one) ? [] : [[name, { ...one, retry: true }]]
    }),
  )
  return { ...record, commands, outdated: [...new Set([...(record.outdated ?? []), ...due])] }
}

/** Returns the nodes that still wait for their second turn. */
export const outdatedNodes = ({ outdated = [], commands }: RunRecord): string[] =>
  outdated.filter((name) => !commands.has(name))

/** Returns the record with a new digest. A command whose digest covers no script is taken to have had that of the run so far. */
export function withDigest(record: RunRecord, commandDigest: string): RunRecord {
  const { commandDigest: former } = record.options
  const isEdited = former !== undefined && coversScripts(former) && former !== commandDigest
  const commands = [...record.commands].map(([name, one]): [string, CommandRecord] => [
    name,
    isEdited && isSameCommand(one.digest, former) ? { ...one, digest: former } : one,
  ])
  return { ...record, commands: new Map(commands), options: { ...record.options, commandDigest } }
}

/** A node that has had a change, with the digest of the command that has brought it. */
export interface AppliedCommand {
  readonly name: string
  readonly digest: string | undefined
}

/** Returns the selected nodes that have had the request's change, if that is applied once. */
export function appliedCommands(
  { options, selection }: MaintainRequest,
  nodes: readonly Node[],
  now: number,
): AppliedCommand[] {
  return nodes.flatMap((node) => {
    const { hasChange, receipt } = standingOf(node, changeOf(options), 0, now)
    const counts = options.isAppliedOnce && hasChange && isInSelection(selection, node)
    return counts ? { name: node.metadata.name, digest: receipt?.digest } : []
  })
}

/**
 * Throws if the nodes have had another command, because the present one would otherwise run nowhere. Releases before 0.11
 * let the command differ between nodes, so their receipts count only if no node has had the present one.
 */
export function refuseCorrectedChange(change: string, present: string, had: readonly AppliedCommand[]): void {
  const others = had.filter(({ digest = present }) => !isSameCommand(digest, present))
  if (others.length === 0 || (others.length < had.length && !others.some(({ digest }) => coversScripts(digest)))) return
  throw refusal(
    `the command or its script has changed since ${change} was applied`,
    `${someOf(others.map(({ name }) => name))} had the former one, and a change is applied once to each node`,
    'add --retry-changed to give every node the present command, or restore the former one; nothing was changed',
    { next: { retryChanged: true } },
  )
}
