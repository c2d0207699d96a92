/**
 * Tracks how nodes change during a run: the versions that each ran before and after its command, and which nodes
 * rebooted, joined or vanished.
 */

import type { Node } from '../../../api/builtin/node.ts'
import { parseDuration } from '../../../api/duration.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { fnv1a32 } from '../../../base/fnv.ts'
import { memoize } from '../../../base/memoize.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { MAINTENANCE_OWNER } from '../../nodes/state/command.ts'
import { isBeingRemoved } from '../../nodes/state/in-service.ts'
import { momentOf } from '../../nodes/state/run-facts.ts'
import { suspicionOf } from '../../nodes/state/suspect.ts'
import { sameStatus } from '../../status-equality.ts'
import { isSameCommand } from '../command/command-digest.ts'
import type { CommandRecord, RunOptions, RunRecord, System } from '../record/record.ts'
import { finishedCount, hasBegun, isFinished, unfinishedCommands, withCommand } from '../record/record.ts'

export const currentBootId = (node: Node): string => node.status?.nodeInfo?.bootID ?? ''

export const nodesByName = (nodes: readonly Node[]): Map<string, Node> =>
  new Map(nodes.map((node) => [node.metadata.name, node]))

export const idOf = ({ metadata }: Node): number => fnv1a32(metadata.uid)

/**
 * Whether this is the Node that got the command, and not a later one with the same name. During its turn in `kobe node
 * maintain`, a node may register anew, so its UID counts only from the end of that turn.
 */
export const isSubjectOf = (command: CommandRecord, node: Node): boolean =>
  (command.retirement?.id ?? (isFinished(command) ? command.nodeId : undefined) ?? idOf(node)) === idOf(node)

/**
 * Whether another Node has taken the name during the turn. With `--recreates`, that is expected until the node is back.
 * GKE and AKS rebuild a node that stays down, and the new one lacks whatever the command has done.
 */
export const isRecreated = ({ recreates }: RunOptions, command: CommandRecord, node: Node): boolean =>
  !command.retirement &&
  !isFinished(command) &&
  (command.nodeId ?? idOf(node)) !== idOf(node) &&
  (!recreates || command.alive === true)

export const RECREATED =
  'its Node has registered anew, so it may have been rebuilt without the change (if the command does that, add --recreates)'

/** Records what others have done to the nodes in progress: a platform may have rebuilt one, and an autoscaler may be removing one. */
export function withForeignChanges(record: RunRecord, nodes: ReadonlyMap<string, Node>): RunRecord {
  let next = record
  for (const [name, command] of unfinishedCommands(record)) {
    const node = nodes.get(name)
    if (node === undefined || command.retry) continue
    const isRebuilt = command.outcome !== undefined && isRecreated(record.options, command, node)
    const changed = omitUndefined<CommandRecord>({
      ...command,
      ...(isRebuilt && { failure: RECREATED, alive: undefined }),
      isBeingRemoved: isBeingRemoved(node.spec) || undefined,
    })
    if (!sameStatus(command, changed)) next = withCommand(next, name, changed)
  }
  return next
}

/** Whether the node has joined under the name of one that `kobe node maintain` had finished. */
export function isNamesake({ commands }: RunRecord, node: Node): boolean {
  const command = commands.get(node.metadata.name)
  return command?.nodeId !== undefined && !isSubjectOf(command, node)
}

const positions = memoize((names: readonly string[]) => new Map(names.map((name, index) => [name, index])))

export const isChosen = ({ nodes }: RunRecord, name: string): boolean =>
  nodes === undefined || positions(nodes).has(name)

function systemOf({ status }: Node): System {
  const { kernelVersion = '', osImage = '', containerRuntimeVersion = '', kubeletVersion = '' } = status?.nodeInfo ?? {}
  return { kernel: kernelVersion, osImage, runtime: containerRuntimeVersion, kubelet: kubeletVersion }
}

/** Returns the record with an entry for the node's command. The caller has to store it before the command starts. */
export function withStartedCommand(
  record: RunRecord,
  node: Node,
  nodes: ReadonlyMap<string, Node>,
  startedAt: string,
): RunRecord {
  const { name } = node.metadata
  const { systems = [] } = record
  const known = record.commands.get(name)?.system ?? systems.findIndex((one) => sameStatus(one, systemOf(node)))
  const before = record.commands.get(name)
  const hasMetItReady =
    hasBegun(before) && !before.wasDown && isSameCommand(before.digest, record.options.commandDigest)
  const bootOf = (other: Node | undefined): number =>
    other && hasReadyCondition(other) ? fnv1a32(currentBootId(other)) : 0
  return {
    ...withCommand(record, name, {
      startedAt,
      bootId: currentBootId(node),
      nodeId: idOf(node),
      ...(isBeingRemoved(node.spec) && { isBeingRemoved: true }),
      ...(!hasReadyCondition(node) && !hasMetItReady && { wasDown: true }),
      system: known < 0 ? systems.length : known,
      ...(record.options.commandDigest !== undefined && { digest: record.options.commandDigest }),
      ...(record.resumes !== undefined && { part: record.resumes }),
    }),
    systems: known < 0 ? [...systems, systemOf(node)] : systems,
    boots: record.boots ?? record.nodes?.map((one) => bootOf(nodes.get(one))),
  }
}

/** Returns the entry of a node that counts as changed although no command of the run has started for it. */
export function assumedDone(node: Node, now: number): CommandRecord {
  const at = formatTimestamp(now)
  return { startedAt: at, endedAt: at, bootId: currentBootId(node), outcome: 'Assumed' }
}

const lastStart = memoize((commands: RunRecord['commands']): string =>
  [...commands.values()].reduce((last, { startedAt }) => (startedAt > last ? startedAt : last), ''),
)

export function hasRebootedSinceFinished(record: RunRecord, node: Node): boolean {
  const command = record.commands.get(node.metadata.name)
  return isFinished(command) && !isNamesake(record, node) && command?.finalBootId !== currentBootId(node)
}

/**
 * Returns true if the node has rebooted outside its own turn, which suggests that a command reached the wrong machine.
 * A node that has had no command is compared with its boot ID in `boots`, not with a more recent one. A new boot ID
 * shows only once the node is back, which may be long after the command that caused the reboot.
 */
export function hasStrayReboot(record: RunRecord, node: Node): boolean {
  const { commands, nodes = [], boots } = record
  const { name } = node.metadata
  const command = commands.get(name)
  if (boots === undefined || currentBootId(node) === '') return false
  if (command !== undefined) return hasRebootedSinceFinished(record, node) && command.startedAt < lastStart(commands)
  const before = boots[positions(nodes).get(name) ?? -1]
  return Boolean(before) && before !== fnv1a32(currentBootId(node))
}

/**
 * How long a run waits for a deleted Node to reappear, unless the user has announced reboots. A command may delete its
 * Node on purpose, so that the kubelet registers it anew.
 */
const REGISTRATION_MS = 120_000

/**
 * Records the unfinished nodes whose Node was deleted and has not come back in time. One such node is tolerated,
 * because a spot machine may be reclaimed at any time. The run stops if no node has finished yet or if a second one
 * vanishes, because the command itself may be removing nodes.
 */
export function withVanishedNodes(record: RunRecord, exists: (name: string) => boolean, now: number): RunRecord {
  const { reboots, nodeTimeout } = record.options
  const patienceMs = reboots ? (parseDuration(nodeTimeout) ?? 0) : REGISTRATION_MS
  let next = record
  for (const [name, command] of unfinishedCommands(record)) {
    const isOverdue =
      now >= momentOf(command.endedAt, Number.POSITIVE_INFINITY) + (command.isBeingRemoved ? 0 : patienceMs)
    if (!command.vanished && !exists(name) && isOverdue)
      next = withCommand(next, name, { ...command, vanished: verdictOnVanished(next, command) })
  }
  return next
}

function verdictOnVanished(record: RunRecord, command: CommandRecord): NonNullable<CommandRecord['vanished']> {
  if (command.isBeingRemoved) return 'Accepted'
  const isSuspicious =
    finishedCount(record) === 0 || [...record.commands.values()].some((one) => one.vanished === 'Tolerated')
  return isSuspicious ? 'Stops' : 'Tolerated'
}

/** Whether the node has rebooted since its command started. */
export function hasRebooted({ commands }: RunRecord, node: Node): boolean {
  const command = commands.get(node.metadata.name)
  return command !== undefined && currentBootId(node) !== command.bootId
}

export interface NodeChange {
  readonly node: string
  readonly rebooted: boolean
  /** The node's versions before its command. It is undefined if release 0.5, which did not record them, started the command. */
  readonly before: System | undefined
  readonly after: System
}

export interface NodeChanges {
  /** The versions before and after, for each node that has had a command and still exists. */
  readonly systems: readonly NodeChange[]
  /** The nodes that joined the cluster after the run had started, and that it has therefore not maintained. */
  readonly joined: readonly string[]
  readonly vanished: readonly string[]
}

export function nodeChanges(record: RunRecord, nodes: readonly Node[]): NodeChanges {
  const present = nodesByName(nodes.filter((node) => !isNamesake(record, node)))
  const isNew = ({ metadata: { name, creationTimestamp } }: Node): boolean =>
    !present.has(name) || (!isChosen(record, name) && momentOf(creationTimestamp, 0) > momentOf(record.startedAt, 0))
  return {
    systems: [...record.commands].flatMap(([name, { system = -1 }]) => {
      const node = present.get(name)
      if (node === undefined) return []
      return {
        node: name,
        rebooted: hasRebooted(record, node),
        before: record.systems?.[system],
        after: systemOf(node),
      }
    }),
    joined: nodes.filter(isNew).map(({ metadata }) => metadata.name),
    vanished: (record.nodes ?? []).filter((name) => !present.has(name)),
  }
}

/** Whether a run has cordoned the node because its command has probably broken it. */
export const isSuspectOfRun = (node: Node): boolean => suspicionOf(node, MAINTENANCE_OWNER) === 'Cordoned'

export const suspectsOfRun = (nodes: readonly Node[]): string[] =>
  nodes.filter(isSuspectOfRun).map(({ metadata }) => metadata.name)

/** Returns the finished nodes that their command has probably broken. The user may run the command for these nodes again. */
export function doubtedNodes({ cluster, commands }: RunRecord, nodes: readonly Node[]): string[] {
  const suspects = nodes.filter((node) => suspicionOf(node, MAINTENANCE_OWNER)).map(({ metadata }) => metadata.name)
  const damaged = (cluster?.damage ?? []).flatMap(({ failingOn = [] }) => failingOn)
  return [...new Set([...suspects, ...damaged])].filter((name) => isFinished(commands.get(name)))
}

/** Returns the nodes that have come back from the run's command, and are down now. The command may take nodes down late. */
export const nodesDownAgain = (record: RunRecord, nodes: readonly Node[]): string[] =>
  nodes.flatMap((node) => {
    const command = record.commands.get(node.metadata.name)
    const wasBack = command && !command.retirement && (isFinished(command) || command.failure !== undefined)
    return wasBack && isSubjectOf(command, node) && !hasReadyCondition(node) ? node.metadata.name : []
  })

export const describeDownAgain = (names: readonly string[]): string =>
  `${names.join(', ')} went down after the command of this run, so that command may take other nodes down too`

/** Returns the changes for which Kobe has left the node cordoned. An operator that has cordoned the node since owns that cordon. */
export function leftCordonsOf({ metadata: { annotations = {} }, spec }: Node): string[] {
  const isLeft = spec?.unschedulable && annotations[Annotation.cordonedBy] === undefined
  return (isLeft && annotations[Annotation.cordonedFor]?.split(',')) || []
}
