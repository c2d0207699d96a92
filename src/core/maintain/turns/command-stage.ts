/**
 * Derives the stage of each node in `kobe node maintain` from the run's record and the Node object:
 *
 *   Due -> Running -> Failed
 *                  -> Waiting: for a reboot if one is expected or possible, then for its Lease -> Back -> Done
 */

import type { CoordinationLease } from '../../../api/builtin/coordination.ts'
import type { Node } from '../../../api/builtin/node.ts'
import { parseDuration } from '../../../api/duration.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../base/memoize.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { CommandFacts, ListedMachine } from '../../nodes/provider-facts.ts'
import { momentOf } from '../../nodes/state/run-facts.ts'
import {
  type CommandRecord,
  failureOf,
  isFinished,
  isOfPresentPart,
  isProven,
  isSetAside,
  isSkipped,
  isWrittenOff,
  type RunOptions,
  type RunRecord,
  unfinishedCommands,
  withCommand,
} from '../record/record.ts'
import { asLender, roleInTrial, whyHeldBack, whySetAside, withEarlierFailure } from './held-nodes.ts'
import { currentBootId, hasStrayReboot, idOf, isChosen, isNamesake, isRecreated, RECREATED } from './node-changes.ts'

/** ssh exits with this code when its connection breaks, as it does in a reboot. */
const CONNECTION_LOST = 255

/** How long a reboot may take to begin after ssh has lost its connection. A node that is still up after this time is not rebooting. */
const REBOOT_START_MS = 300_000

/**
 * Returns true if the command counts as successful. A lost ssh connection counts as a success, because a reboot can
 * confirm it later. That does not apply to `kobe node retire`, where no reboot follows and cloud CLIs use the same exit
 * code for their own errors.
 */
export const hasSucceeded = ({ outcome, retry, unknown, failure, retirement }: CommandRecord): boolean =>
  !retry &&
  !unknown &&
  !failure &&
  (outcome === 0 || outcome === 'Assumed' || (outcome === CONNECTION_LOST && !retirement))

/**
 * Returns true if the command may still be running on the node. That includes a command that timed out or was
 * interrupted, because ending ssh or Ansible does not end what they have started there.
 */
export const mayStillRun = ({ outcome, retry, unknown }: CommandRecord): boolean =>
  !retry && (unknown === true || outcome === undefined || outcome === 'TimedOut' || outcome === 'Interrupted')

export const hasFailed = (command: CommandRecord): boolean => !mayStillRun(command) && !hasSucceeded(command)

export const commandsThatMayRun = (record: RunRecord): [string, CommandRecord][] =>
  unfinishedCommands(record).filter(([, command]) => mayStillRun(command))

export function describeOutcome({ outcome, startedAt, unknown, failure }: CommandRecord): string {
  if (failure !== undefined) return failure
  if (unknown)
    return `its command exited with ${outcome} and no reboot followed, so the outcome is unknown: the login may have failed`
  if (outcome === undefined) return `its command started at ${startedAt}, and the outcome is unknown`
  if (typeof outcome === 'number') return `its command exited with ${outcome}`
  return {
    NotStarted: 'its command could not be started',
    TimedOut: 'its command was ended at --command-timeout',
    Interrupted: 'its command was ended by a signal',
    Assumed: 'its command is assumed to be done',
    Inherited: 'an earlier run has left it cordoned, because its command had not succeeded',
  }[outcome]
}

/**
 * Returns true if a node must wait for `--settle-time` after its command, in case it reboots unannounced. It is false
 * if the user has announced reboots. With `--no-settle-every-node`, only the first node waits, and later ones do if a
 * finished node has rebooted.
 */
const mayRebootLate = memoize(({ commands, options }: RunRecord): boolean => {
  const finished = [...commands.values()].filter((one) => isFinished(one) && one.outcome !== 'Assumed')
  return (
    !options.reboots &&
    (options.settleEveryNode !== false ||
      finished.length === 0 ||
      finished.some((one) => one.finalBootId !== one.bootId))
  )
})

const settledAt = (record: RunRecord, { endedAt }: CommandRecord): number =>
  momentOf(endedAt, 0) + (mayRebootLate(record) ? (parseDuration(record.options.settleTime) ?? 0) : 0)

function awaitedReboot(record: RunRecord, command: CommandRecord, node: Node, now: number): string | undefined {
  if (currentBootId(node) !== command.bootId || command.outcome === 'Assumed') return undefined
  if (record.options.reboots || command.outcome === CONNECTION_LOST)
    return `${describeOutcome(command)}, and it has not reported a new boot ID yet`
  if (!mayRebootLate(record) || now >= settledAt(record, command)) return undefined
  return `it stays cordoned for ${record.options.settleTime}, in case it reboots late (--settle-time)`
}

/**
 * Returns true if ssh lost its connection and the node is still up so long afterwards that no reboot is coming. If the
 * user has announced reboots and set a node timeout, this is never true, so that the reboot gets the whole timeout.
 */
export function isRebootOverdue(
  { reboots, hasNodeTimeout }: RunOptions,
  command: CommandRecord,
  node: Node,
  now: number,
): boolean {
  if (reboots && hasNodeTimeout) return false
  const isStillUp = currentBootId(node) === command.bootId && hasReadyCondition(node)
  return command.outcome === CONNECTION_LOST && isStillUp && now >= momentOf(command.endedAt, now) + REBOOT_START_MS
}

/**
 * Returns the field of the command's record to set if the kubelet renews its Lease now: `alive` if the node is back,
 * `unknown` if ssh lost its connection and no reboot followed, or undefined if a renewal would show nothing. The Lease
 * is needed because a node that has just gone down stays Ready for most of a minute.
 */
export function meaningOfHeartbeat(record: RunRecord, node: Node, now: number): 'alive' | 'unknown' | undefined {
  const command = record.commands.get(node.metadata.name)
  if (command === undefined || command.alive || command.vanished || !hasSucceeded(command)) return undefined
  if (isRebootOverdue(record.options, command, node, now)) return 'unknown'
  return awaitedReboot(record, command, node, now) === undefined ? 'alive' : undefined
}

/**
 * Returns true if the time between two versions of a node's Lease fits a kubelet that kept running. A kubelet renews
 * its Lease after a quarter of the Lease's duration, plus up to 4% of jitter and the time of the request.
 */
function isScheduledRenewal(before: CoordinationLease, { spec }: CoordinationLease): boolean {
  const intervalMs = ((spec?.leaseDurationSeconds ?? 0) * 1000) / 4
  const elapsedMs = Date.parse(spec?.renewTime ?? '') - Date.parse(before.spec?.renewTime ?? '')
  return elapsedMs >= intervalMs && elapsedMs <= intervalMs * 1.1
}

/**
 * Returns true if the kubelet is running and the status of its Node is current. `leases` are the versions of the node's
 * Lease that this process has seen, oldest first.
 * IMPORTANT: a kubelet that starts can renew its Lease before it posts its status. After a quick reboot, the Node is
 * then still Ready under the old boot ID. So a renewal that is off schedule counts only with a new boot ID, or once
 * another renewal has followed.
 */
export function hasHeartbeat(command: CommandRecord, node: Node, leases: readonly CoordinationLease[]): boolean {
  const [first, second, third] = leases
  if (first === undefined || second === undefined) return false
  return third !== undefined || currentBootId(node) !== command.bootId || isScheduledRenewal(first, second)
}

export type Stage = Pick<ListedMachine, 'state' | 'activity' | 'unmanaged'> & { readonly command: CommandFacts }

export interface Circumstances {
  /** The reason why the node is left out of the run, if no command may run for it. */
  readonly leftOut?: string | undefined
  /** The time of `--until`, after which no further command starts, in epoch milliseconds. */
  readonly until?: number | undefined
  /** The Node was deleted after its command had started. */
  readonly isDeleted?: boolean
  /** The user has named the node with `--retry`. */
  readonly isRetried?: boolean
}

const lateNodes = memoize(({ outdated = [], retaken = [] }: RunRecord) => new Set([...outdated, ...retaken]))

function whyLeftOut({ leftOut, until }: Circumstances, now: number): CommandFacts['leftOut'] {
  if (leftOut !== undefined) return { reason: NodeReason.NeededByRun, message: leftOut }
  const hasPassed = until !== undefined && now >= until
  return hasPassed ? { reason: NodeReason.WindowClosed, message: 'the time of the run has ended' } : undefined
}

export function stageOf(record: RunRecord, node: Node, circumstances: Circumstances, now: number): Stage {
  const { name } = node.metadata
  const stage = ownStage(record, node, circumstances, now)
  const failure = failureOf(record, name)
  if (failure === undefined && !isSkipped(record, name))
    return withEarlierFailure(record, node, whyLeftOut(circumstances, now) ? stage : asLender(record, stage))
  const command = omitUndefined<CommandFacts>({
    ...stage.command,
    leftOut: whySetAside(record, name) ?? stage.command.leftOut,
    isSetAside: isSetAside(record, name),
    failure: failure && !failure.isBlocked ? (failure.hasBegun ? 'InCommand' : 'BeforeCommand') : undefined,
  })
  return { ...stage, command }
}

function ownStage(record: RunRecord, node: Node, circumstances: Circumstances, now: number): Stage {
  const { name } = node.metadata
  const command = record.commands.get(name)
  if (!isChosen(record, name) || isNamesake(record, node) || (command && isWrittenOff(command)))
    return {
      state: 'Running',
      command: { stage: 'NotChosen', ...roleInTrial(record, name) },
    }
  if (whySetAside(record, name) !== undefined)
    return { state: 'Running', command: { stage: 'Due', keepsCordon: command !== undefined && !isFinished(command) } }
  if (command !== undefined && !command.retry)
    return withOrigin(
      record,
      command,
      stageWithoutNode(command, circumstances.isDeleted) ?? stageAfterStart(record, command, node, now),
    )
  return {
    state: 'Running',
    command: omitUndefined({
      stage: 'Due',
      leftOut: whyLeftOut(circumstances, now) ?? whyHeldBack(record, name),
      keepsCordon: command?.retry,
      isRetried: circumstances.isRetried || undefined,
      goesLast: lateNodes(record).has(name),
      hasStrayReboot: hasStrayReboot(record, node),
    }),
  }
}

/** Adds which command the node has had, and in which part of the run. */
function withOrigin(record: RunRecord, command: CommandRecord, stage: Stage): Stage {
  const ofEarlierPart = isProven(record, command) ? 'Proven' : 'Unproven'
  const earlier = isOfPresentPart(record, command) ? undefined : ofEarlierPart
  return { ...stage, command: omitUndefined<CommandFacts>({ ...stage.command, earlier, digest: command.digest }) }
}

/**
 * Returns the stage of a node whose Node object was deleted after its command started, or undefined if the Node still
 * exists or the command is still running. `span` has no end, so that `nodeTimeout` does not run: the Node has a
 * separate time limit to register again.
 */
function stageWithoutNode({ startedAt, outcome, vanished }: CommandRecord, isDeleted = false): Stage | undefined {
  const span = { from: momentOf(startedAt, 0) }
  if (vanished === 'Stops') {
    const activity =
      'its Node was deleted and has not registered again: if the command is meant to remove nodes, give up with --abort, and use `kobe node retire`'
    return { state: 'Error', activity, command: { stage: 'Failed', span } }
  }
  if (!isDeleted || outcome === undefined) return undefined
  return {
    state: 'Starting',
    activity: 'its Node was deleted, and may register again',
    command: { stage: 'Waiting', span },
  }
}

function stageAfterStart(record: RunRecord, command: CommandRecord, node: Node, now: number): Stage {
  const { startedAt, outcome, alive } = command
  const span = { from: momentOf(startedAt, now), ...(outcome !== undefined && { to: settledAt(record, command) }) }
  const held = (stage: CommandFacts['stage'], activity: string): Stage => ({
    state: stage === 'Failed' ? 'Error' : 'Starting',
    activity,
    command: { stage, span, keepsCordon: true },
  })
  if (outcome !== undefined && isRecreated(record.options, command, node)) return held('Failed', RECREATED)
  if (alive) {
    const finalBootId = record.options.reboots ? undefined : command.finalBootId
    return {
      state: 'Running',
      command: omitUndefined({
        stage: isFinished(command) ? 'Done' : 'Back',
        span,
        finalBootId,
        hasStrayReboot: hasStrayReboot(record, node),
      }),
    }
  }
  if (outcome === undefined) return held('Running', 'its command is running')
  return held(...afterOutcome(record, command, node, now))
}

function afterOutcome(
  record: RunRecord,
  command: CommandRecord,
  node: Node,
  now: number,
): ['Waiting' | 'Failed', string] {
  if (hasSucceeded(command))
    return ['Waiting', awaitedReboot(record, command, node, now) ?? 'its kubelet has not reported back yet']
  // The command may have failed only because its machine was being terminated.
  if (command.isBeingRemoved) return ['Waiting', `${describeOutcome(command)}, and an autoscaler is removing it`]
  return ['Failed', describeOutcome(command)]
}

/**
 * Records as finished each node that carries this run's restart ID in its annotation. The fact is copied into the
 * record, because a later restart by an operator would overwrite the annotation.
 */
export function withFinishedNodes(record: RunRecord, nodes: readonly Node[]): RunRecord {
  let next = record
  for (const node of nodes) {
    const { name, annotations } = node.metadata
    const command = record.commands.get(name)
    if (command?.alive && !isFinished(command) && annotations?.[Annotation.restartId] === record.id)
      next = withCommand(next, name, { ...command, finalBootId: currentBootId(node), nodeId: idOf(node) })
  }
  return next
}
