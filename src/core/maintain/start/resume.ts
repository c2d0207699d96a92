/** Prepares the stored record of a run so that the run can continue, on the same machine or on another. */

import type { Node } from '../../../api/builtin/node.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import type { Batch, BatchNode, ManagedClusterStatus, OperationLock } from '../../../api/v1alpha1/managed-cluster.ts'
import type { RecordedGap } from '../../../api/v1alpha1/operation-result.ts'
import { MAX_LISTED } from '../../../api/v1alpha1/operation-result.ts'
import type { Suspicion } from '../../../api/v1alpha1/proof-status.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { after } from '../../nodes/state/lifetimes.ts'
import { turnsOf } from '../../nodes/state/node-progress.ts'
import { afterPart } from '../record/lifetimes.ts'
import {
  type CommandRecord,
  finishedCount,
  isFinished,
  isSetAside,
  isSkipped,
  type RunOptions,
  type RunRecord,
  unfinishedCommands,
} from '../record/record.ts'
import { NODE_GROUPS } from '../record/run-objects.ts'
import { assumedEmpty, unreachableChosenNodes, withRetirementEnd } from '../retire/retirement-stage.ts'
import { hasFailed, isRebootOverdue, mayStillRun } from '../turns/command-stage.ts'
import { failuresOf, withFailures, withFirstFailure, withNextTurns } from '../turns/failures.ts'
import { currentBootId, isChosen, isRecreated, isSubjectOf, nodesByName, suspectsOfRun } from '../turns/node-changes.ts'

export interface Resumption {
  /** The options that the user gave when resuming. They override the stored options. */
  readonly options: Partial<RunOptions>
  readonly retry: readonly string[]
  readonly assumeDone: readonly string[]
  /** True if the line that began the run continues it, without `--resume`. Such a run may choose its nodes again. */
  readonly isNextNight?: boolean
}

const withoutVerdicts = ({
  alive: _alive,
  unknown: _unknown,
  vanished: _vanished,
  ...command
}: CommandRecord): CommandRecord => command

/** Accepts the reboots of a finished node up to now. */
const withPresentBootId = (command: CommandRecord, node: Node | undefined): CommandRecord =>
  node && isSubjectOf(command, node) ? { ...command, finalBootId: currentBootId(node) } : command

function resumedCommand(
  stored: CommandRecord,
  node: Node | undefined,
  asked: { isAssumed: boolean; isRetried: boolean; options: RunOptions; part: number },
  now: number,
): CommandRecord {
  const command = withoutVerdicts(stored)
  const { startedAt, bootId, system, retirement } = command
  const assumed = { startedAt, bootId, system, retirement, endedAt: formatTimestamp(now), outcome: 'Assumed' } as const
  if (asked.isAssumed) return withRetirementEnd(omitUndefined<CommandRecord>({ ...assumed, part: asked.part }))
  if (isFinished(stored)) return withPresentBootId(stored, node)
  const isRebuilt = node !== undefined && !mayStillRun(command) && isRecreated(asked.options, stored, node)
  if (hasFailed(command) || asked.isRetried || isRebuilt) return { ...command, retry: true }
  return node && isRebootOverdue(asked.options, command, node, now) ? { ...command, unknown: true } : command
}

/**
 * Returns the record with which a resumed run continues. A failed command is set to run again. A command that may still
 * be running is left as it is, unless the user has asked to retry it or to assume that it is done.
 */
export function resumedRecord(record: RunRecord, nodes: readonly Node[], asked: Resumption, now: number): RunRecord {
  // The stored `acceptDamage` is dropped, because accepting the workloads that one failure left unhealthy must not cover the next failure.
  const { acceptDamage: _spent, ...overrides } = record.options.overrides ?? {}
  const named = [...asked.retry, ...asked.assumeDone]
  const skip = [...new Set([...(record.options.skip ?? []), ...(asked.options.skip ?? [])])]
  const options = {
    ...record.options,
    ...asked.options,
    overrides: { ...overrides, ...asked.options.overrides },
    ...(skip.length > 0 && { skip: skip.filter((name) => !named.includes(name)) }),
  }
  const present = nodesByName(nodes)
  const resumes = (record.resumes ?? 0) + 1
  const resumed = (name: string, stored: CommandRecord): CommandRecord => {
    const node = present.get(name)
    const decision = { isAssumed: asked.assumeDone.includes(name), isRetried: asked.retry.includes(name) }
    if (
      node === undefined &&
      !stored.retirement &&
      (stored.vanished ||
        stored.failure ||
        stored.isBeingRemoved ||
        decision.isAssumed ||
        isSetAside({ ...record, options }, name))
    )
      return { ...withoutVerdicts(stored), vanished: 'Accepted' }
    return resumedCommand(stored, node, { ...decision, options, part: resumes }, now)
  }
  // Whether the node's entry is dropped, so that the node is processed again from the start. An unfinished command
  // keeps its entry even if the Node is gone, because the command may still register the Node again.
  const isDueAgain = (name: string, stored: CommandRecord): boolean =>
    stored.retirement?.isEmptied
      ? needsAnotherTurn(stored, present.get(name), options) || asked.retry.includes(name)
      : isFinished(stored) && asked.retry.includes(name)
  const commands = [...record.commands]
    .filter(([name, stored]) => !isDueAgain(name, stored))
    .map(([name, stored]) => [name, resumed(name, stored)] as const)
  const switchedOff = unreachableChosenNodes({ ...record, options }, nodes)
    .filter(({ metadata }) => asked.assumeDone.includes(metadata.name))
    .map((node) => [node.metadata.name, assumedEmpty(node, now)] as const)
  const next = {
    ...withFailures(
      afterPart(record),
      failuresOf(asked.isNextNight ? withFirstFailure({ ...record, options }, present) : record),
    ),
    options,
    commands: new Map([...commands, ...switchedOff]),
    resumes,
    earlierGaps: earlierGaps(record),
  }
  return withNextTurns(next, present, named)
}

/**
 * Returns true if a node that was drained without a command must be processed again: it is unfinished, the resumed run
 * now has a command, or the node was uncordoned and may have pods again.
 */
const needsAnotherTurn = (stored: CommandRecord, node: Node | undefined, { retirement }: RunOptions): boolean =>
  !isFinished(stored) ||
  (node !== undefined && (retirement?.hasCommand === true || (!node.spec?.unschedulable && hasReadyCondition(node))))

/**
 * Returns the gaps (outages of workloads) of the run's operations that have ended. The gaps of an operation that was
 * killed are left out, because that operation continues with its own list.
 */
function earlierGaps({ earlierGaps: earlier = [], operation }: RunRecord): readonly RecordedGap[] {
  const ended = operation?.finishedAt === undefined ? [] : (operation.gaps?.items ?? [])
  return [...earlier, ...ended.map(({ ongoing: _over, ...gap }) => gap)].slice(-MAX_LISTED)
}

export const nodesInProgress = (record: RunRecord): ReadonlySet<string> =>
  new Set(
    [
      ...turnsOf(record.cluster?.operation?.batch).map(({ name }) => name),
      ...unfinishedCommands(record).map(([name]) => name),
    ].filter((name) => isChosen(record, name) && !isSetAside(record, name)),
  )

/**
 * Returns the nodes that have had their command, or else one node that is due. The other nodes stay cordoned and go in
 * the next batches, because the script may have been edited since, and has to be tried on one node again.
 */
function withOneNewCommand(entries: readonly BatchNode[]): BatchNode[] {
  const commanded = entries.filter(({ stopRequestedAt }) => stopRequestedAt !== undefined)
  return commanded.length > 0 ? commanded : entries.slice(0, 1)
}

/** Returns the batch with which a resumed run starts: the nodes that were in progress, with a new deadline. */
function resumedBatch(record: RunRecord, nodes: readonly Node[], startedAt: string): Batch | undefined {
  const { batch } = record.cluster?.operation ?? {}
  const names = nodesInProgress(record)
  const inProgress = nodes.flatMap((node): BatchNode[] => {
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
  const entries = record.options.retirement ? inProgress : withOneNewCommand(inProgress)
  if (entries.length === 0 || record.lastBatch === undefined) return undefined
  const clocks = { startedAt, drainStartedAt: undefined, successorsReadyAt: undefined, awaitsNodeSince: undefined }
  return omitUndefined<Batch>({ ...batch, ...clocks, group: record.lastBatch.group, nodes: entries })
}

/**
 * Returns the suspicion that a killed run was testing, with its timers reset. The resume finishes that test, because the
 * cordoned node may be sound. There is none if the user has since uncordoned the node, or runs its command again.
 */
export function interruptedTest(record: RunRecord, nodes: readonly Node[]): Suspicion | undefined {
  const { suspicion } = record.cluster?.operation ?? {}
  const suspects = suspectsOfRun(nodes).filter((name) => !isSkipped(record, name))
  const isTested = (name: string): boolean =>
    suspicion?.nodes.includes(name) === true && (!!record.options.retirement || isFinished(record.commands.get(name)))
  if (suspicion === undefined || suspects.length === 0 || !suspects.every(isTested)) return undefined
  const timers = { movingSince: undefined, movedAt: undefined, culprit: undefined, culpritSince: undefined }
  return suspicion.concluded ? suspicion : omitUndefined<Suspicion>({ ...suspicion, ...timers })
}

/**
 * Returns the records of the workloads that a retirement had moved when it stopped. Short ones are left to
 * `status.damage`, unless a drained node is about to get its command again: its pods must then pass a new soak. They
 * count as recovered, so that a new revision clears them as it clears the damage.
 */
function earlierMoves({ lastBatch, options }: RunRecord, hasBatch: boolean): Partial<OperationLock> {
  const { workloads, evicted } = (options.retirement && !options.overrides?.acceptDamage && lastBatch) || {}
  if (workloads === undefined) return {}
  if (!hasBatch) return { workloads: workloads.filter(({ recovered }) => recovered) }
  return omitUndefined({ workloads: workloads.map((one) => ({ ...one, recovered: true })), evicted })
}

/**
 * Returns the status of the ManagedCluster with which a resumed run starts, locked for the given operation. If the run
 * was killed, the lock keeps its records of the affected workloads. If the run ended, those of short workloads are in
 * `status.damage`, and a retirement takes over the others.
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
  const inProgress = nodesInProgress(record)
  const unfinished = daemons?.nodes.filter(({ name }) => inProgress.has(name) && !isFinished(record.commands.get(name)))
  const test = interruptedTest(record, nodes)
  const killed = record.cluster?.operation
  const operation = omitUndefined<OperationLock>({
    type: 'Rollout',
    from: 'Running',
    entered: 'Updating',
    startedAt,
    wanted: NODE_GROUPS.map((group) => ({ name: group.name, settings: {} })),
    daemons: daemons && { ...daemons, nodes: unfinished ?? [] },
    ...earlierMoves(record, batch !== undefined),
    // The run may resume with a different command, so the change has to be proven harmless again.
    ...(killed && after(killed, 'Wait', 'Failure', 'Proof', 'Targets', 'Attempt')),
    name,
    uid,
    batch,
    done: finishedCount(record),
    changed: test && killed?.changed,
    suspicion: test,
  })
  return { ...record.cluster, state: 'Updating', operation }
}
