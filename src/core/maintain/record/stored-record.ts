/**
 * Converts the record of a run to the form in which it is stored, and back. The whole record is written several times
 * for each node, so the entries of finished nodes are left to the nodes that remember them.
 */

import type { Node } from '../../../api/builtin/node.ts'
import { sameStatus } from '../../status-equality.ts'
import { lastTurnOf } from '../receipts/last-turn.ts'
import { receiptsOf } from '../receipts/receipts.ts'
import { currentBootId, idOf, nodesByName } from '../turns/node-changes.ts'
import { type CommandRecord, isFinished, type RunRecord } from './record.ts'

export interface StoredRecord extends Omit<RunRecord, 'commands'> {
  readonly commands: Readonly<Record<string, CommandRecord>>
  /** One digit for each of `nodes`, which is 1 if the node is finished and has its own entry. */
  readonly onNodes?: string
}

/** `remembered` are the entries that the nodes have, by node name. */
export function toStored(record: RunRecord, remembered: ReadonlyMap<string, CommandRecord>): StoredRecord {
  const commands = new Map(record.commands)
  const isOnNode = (name: string): boolean =>
    remembered.has(name) && sameStatus(remembered.get(name), commands.get(name)) && commands.delete(name)
  const onNodes = (record.nodes ?? []).map((name) => Number(isOnNode(name))).join('')
  return { ...record, commands: Object.fromEntries(commands), ...(onNodes.includes('1') && { onNodes }) }
}

/** Returns the entry that the node has from this run, if it has a usable one. */
export function rememberedEntry({ id }: Pick<RunRecord, 'id'>, node: Node): CommandRecord | undefined {
  const { command } = [lastTurnOf(node), ...receiptsOf(node)].find((turn) => turn?.run === id) ?? {}
  const isUsable = typeof command?.startedAt === 'string' && typeof command.bootId === 'string' && isFinished(command)
  return isUsable ? command : undefined
}

/**
 * Returns an entry for a finished node that has lost its own. A Node that is younger than the run is another machine
 * under the same name, so its UID is not taken. It counts for the last part, so that no earlier proof covers it.
 */
function lostEntry({ startedAt, resumes }: StoredRecord, node: Node | undefined): CommandRecord {
  const same = node && (node.metadata.creationTimestamp ?? '') <= startedAt ? node : undefined
  const bootId = same ? currentBootId(same) : ''
  const entry = { startedAt, bootId, outcome: 0, alive: true, finalBootId: bootId } as const
  return { ...entry, nodeId: same ? idOf(same) : 0, ...(resumes !== undefined && { part: resumes }) }
}

export function fromStored(stored: StoredRecord, nodes: readonly Node[]): RunRecord {
  const { onNodes = '', commands, ...record } = stored
  const byName = nodesByName(nodes)
  const finished = (record.nodes ?? [])
    .filter((_name, at) => onNodes[at] === '1')
    .map((name) => {
      const node = byName.get(name)
      return [name, (node && rememberedEntry(record, node)) ?? lostEntry(stored, node)] as const
    })
  const entries = [...finished, ...Object.entries(commands)]
  // The entries are kept in the order of their turns, in which results name the nodes.
  return {
    ...record,
    commands: new Map(onNodes ? entries.sort(([, a], [, b]) => a.startedAt.localeCompare(b.startedAt)) : entries),
  }
}
