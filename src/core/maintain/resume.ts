/** How a run continues from its record, on any machine. */
import type { Node } from '../../api/builtin/node.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import type { Batch, BatchNode, ManagedClusterStatus, OperationLock } from '../../api/v1alpha1/managed-cluster.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { currentBootId, hasSucceeded, mayStillRun } from './command-stage.ts'
import {
  type CommandRecord,
  finishedCount,
  isFinished,
  type RunOptions,
  type RunRecord,
  unfinishedCommands,
} from './record.ts'
import { NODE_GROUPS } from './run-objects.ts'

export interface Resumption {
  /** They replace the stored ones. */
  readonly options: Partial<RunOptions>
  readonly retry: readonly string[]
  readonly assumeDone: readonly string[]
}

/** A failed command runs again. One that may still be running stays as it is, unless the user has decided. */
export function resumedRecord(record: RunRecord, nodes: readonly Node[], asked: Resumption, now: number): RunRecord {
  // Accepting one failure's damage says nothing about the next.
  const { acceptDamage: _spent, ...overrides } = record.options.overrides ?? {}
  const options = { ...record.options, ...asked.options, overrides: { ...overrides, ...asked.options.overrides } }
  const bootIds = new Map(nodes.map((node) => [node.metadata.name, currentBootId(node)]))
  const resumed = (name: string, stored: CommandRecord): CommandRecord => {
    if (stored.finalBootId !== undefined) return { ...stored, finalBootId: bootIds.get(name) ?? stored.finalBootId }
    const { alive: _outdated, ...command } = stored
    const { startedAt, bootId } = command
    if (asked.assumeDone.includes(name)) return { startedAt, bootId, endedAt: formatTimestamp(now), outcome: 'Assumed' }
    const hasFailed = !mayStillRun(command) && !hasSucceeded(command, options)
    return hasFailed || asked.retry.includes(name) ? { ...command, retry: true } : command
  }
  // The entry of a deleted Node stays, because its command may register it again.
  const commands = [...record.commands].map(([name, stored]) => [name, resumed(name, stored)] as const)
  return { ...record, options, commands: new Map(commands) }
}

/** The nodes that were in progress go on first, with a new deadline. */
function resumedBatch(record: RunRecord, nodes: readonly Node[], startedAt: string): Batch | undefined {
  const { batch } = record.cluster?.operation ?? {}
  const names = new Set([
    ...(batch?.nodes ?? []).map(({ name }) => name),
    ...unfinishedCommands(record).map(([name]) => name),
  ])
  const entries = nodes.flatMap((node): BatchNode[] => {
    const { name } = node.metadata
    const command = record.commands.get(name)
    if (!names.has(name) || isFinished(command)) return []
    if (command === undefined || command.retry) return [{ name, machineId: name, bootId: currentBootId(node) }]
    return [
      {
        name,
        machineId: name,
        bootId: command.bootId,
        stopRequestedAt: formatTimestamp(Date.parse(command.startedAt)),
      },
    ]
  })
  if (entries.length === 0 || record.lastBatch === undefined) return undefined
  const clocks = { startedAt, drainStartedAt: undefined, successorsReadyAt: undefined }
  return omitUndefined<Batch>({ ...batch, ...clocks, group: record.lastBatch.group, nodes: entries })
}

/**
 * Returns the cluster's status, claimed for this operation. A run that was killed keeps its claim's records of workloads. One that has
 * ended left them as `damage`.
 */
export function resumedStatus(
  record: RunRecord,
  nodes: readonly Node[],
  { name, uid }: Pick<OperationLock, 'name' | 'uid'>,
  now: number,
): ManagedClusterStatus {
  const startedAt = formatTimestamp(now)
  const batch = resumedBatch(record, nodes, startedAt)
  const { daemons } = record.lastBatch ?? {}
  const inBatch = daemons?.nodes.filter((one) => batch?.nodes.some((entry) => entry.name === one.name)) ?? []
  const operation = omitUndefined<OperationLock>({
    type: 'Rollout',
    from: 'Running',
    entered: 'Updating',
    startedAt,
    wanted: NODE_GROUPS.map((group) => ({ name: group.name, settings: {} })),
    daemons: daemons && { ...daemons, nodes: inBatch },
    ...record.cluster?.operation,
    name,
    uid,
    batch,
    done: finishedCount(record),
    outcome: undefined,
    holdSince: undefined,
    skipped: undefined,
  })
  return { ...record.cluster, state: 'Updating', operation }
}
