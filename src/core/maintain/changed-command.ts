/** Finds the nodes of a run that got other arguments than its command has now, and gives them another turn under a schedule. */

import type { Node } from '../../api/builtin/node.ts'
import { hasSucceeded } from './command-stage.ts'
import { suspectsOfRun } from './node-changes.ts'
import { type CommandRecord, isFinished, isSetAside, isWrittenOff, type RunRecord } from './record.ts'

/** Returns the nodes whose command has succeeded with other arguments. A command without a digest counts as the same. */
export const nodesWithOtherCommand = ({ commands, options }: RunRecord): string[] =>
  [...commands].flatMap(([name, one]) =>
    hasSucceeded(one) && !isWrittenOff(one) && (one.digest ?? options.commandDigest) !== options.commandDigest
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
    isFinished(one) && !suspects.includes(name) && digests.includes(one.digest) ? name : [],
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
