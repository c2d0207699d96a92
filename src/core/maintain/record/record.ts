/**
 * Defines the record that a run of `kobe node maintain` or `kobe node retire` stores in its cluster, so that the run
 * can be resumed. The record never contains the arguments or output of a command.
 */

import type { MakeRoom } from '../../../api/v1alpha1/make-room.ts'
import { DEFAULT_ROOM } from '../../../api/v1alpha1/make-room.ts'
import type { ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster.ts'
import type { Offer } from '../../../api/v1alpha1/node-offer.ts'
import type { NodeOperationStatus } from '../../../api/v1alpha1/node-operation.ts'
import type { RecordedGap } from '../../../api/v1alpha1/operation-result.ts'
import type { Overrides } from '../../../api/v1alpha1/overrides.ts'
import type { Capabilities, CommandLineWay } from '../../nodes/provider-facts.ts'
import type { RolloutRequest } from '../../nodes/state/cluster-insight.ts'
import type { RunMemory } from '../../nodes/state/lifetimes.ts'

/** The namespace and name of both the ConfigMap that stores the record and the Lease that keeps a second run from starting. */
export const RUN_OBJECT = { namespace: 'kube-system', name: 'kobe-maintain' } as const

/** The maximum number of nodes in one run. It is limited because the record has to fit into a ConfigMap. */
export const MAX_NODES = 2_000

export interface Retirement {
  /** Whether a new node is expected for each retired one. */
  readonly replaces: boolean
  readonly hasCommand: boolean
}

export interface RunOptions {
  /** The settings of `kobe node retire`. They are absent in a run of `kobe node maintain`. */
  readonly retirement?: Retirement
  /**
   * How `kobe node drill` drains a node. `Plain` evicts as `kubectl drain` does, and `Careful` follows every safety rule
   * of a rollout. The field is absent in any other run.
   */
  readonly drill?: 'Plain' | 'Careful'
  readonly commandTimeout: string
  readonly nodeTimeout: string
  readonly settleTime: string
  readonly reboots: boolean
  /** Whether the command makes its Node register anew. Otherwise such a node may have been rebuilt from its old image. */
  readonly recreates?: boolean
  /** Only false has an effect: every node waits for `settleTime` by default. */
  readonly settleEveryNode?: boolean
  readonly soak?: string
  readonly recoveryTimeout?: string
  readonly askTimeout?: string
  /**
   * How many times each of these options was given. Their commands are not stored, so the user has to give as many
   * again to resume the run.
   */
  readonly checks?: Readonly<Record<'--healthy-if' | '--next-if', number>>
  /** Whether the user set `nodeTimeout` explicitly, instead of leaving the default. */
  readonly hasNodeTimeout?: boolean
  readonly drainTimeout?: string
  readonly jobTimeout?: string
  readonly loadBalancerDelay?: string
  readonly makeRoom?: boolean
  readonly roomNamespace?: string
  readonly roomImage?: string
  readonly roomWindow?: number
  readonly allowPoolGrowth?: boolean
  readonly force?: boolean
  readonly allowUnreadyWorkers?: boolean
  readonly maxUnavailable?: number | string
  readonly allowLastWorker?: boolean
  readonly orderBy?: string
  /** What the command brings, if the user has named it. */
  readonly change?: string
  /** Whether the run leaves out every node that has ever had its named change. */
  readonly isAppliedOnce?: boolean
  /** Set if the run takes only workers because the user has named no group. The control nodes then lack the change, and nobody has said so. */
  readonly hasDefaultGroup?: true
  /** The number of the round that the run belongs to, and the edition of its script (`rounds/round-mark.ts`). */
  readonly round?: number
  readonly edition?: number
  readonly roundStart?: string
  /** Whether a later wave waits for a proof. If no other node is drained after the changed ones, one lends a pod for the trial. */
  readonly needsProof?: boolean
  /** Whether `--scheduled` began the run, and so may continue it. */
  readonly scheduled?: boolean
  /** With `--scheduled` or `--change`, the file name of the program that runs for each node. Its arguments may be secret, and are not stored. */
  readonly program?: string
  /** In `kobe node maintain`, a salted digest of the present command with its arguments and scripts. */
  readonly commandDigest?: string
  readonly overrides?: Overrides
  /** The workers that the user has left out by name. */
  readonly skip?: readonly string[]
  /** How many failed workers `kobe node maintain` goes on without. */
  readonly maxFailed?: number
  /** The run chooses only the nodes whose last successful turn is longer ago than this. */
  readonly olderThan?: string
  /** Why the user has started the run, such as the number of a ticket. */
  readonly reason?: string
}

/** A worker that has failed in a way that `--max-failed` applies to. */
export interface Failure {
  readonly why: string
  /** Set if its drain was known to be blocked, so that it does not count against the limit. */
  readonly isBlocked?: true
  /** Set if a command had begun on the node when it failed. */
  readonly hasBegun?: true
  /** Set if its command failed as the first of a night, and no node has been finished since. */
  readonly wasFirst?: true
  /** When the node gets its next turn. With `First` it is not set aside, and with `None` it waits for another resume. */
  readonly turn: 'First' | 'Last' | 'None'
}

/**
 * The exit code of a command, or the reason why it has none. `Assumed` means that the user has declared the node done,
 * and `Inherited` that an earlier run has left the node cordoned after a command.
 */
export type CommandOutcome = number | 'NotStarted' | 'TimedOut' | 'Interrupted' | 'Assumed' | 'Inherited'

export interface CommandRecord {
  /** The time at which the command started. It is stored just before the command runs. */
  readonly startedAt: string
  /** The node's boot ID when the command started. */
  readonly bootId: string
  /** The node's kernel, OS, runtime and kubelet versions when the command started, as an index into `RunRecord.systems`. */
  readonly system?: number
  /** The run's `commandDigest` when the command started. */
  readonly digest?: string
  /** The run's `resumes` when the command started. */
  readonly part?: number
  readonly endedAt?: string
  readonly outcome?: CommandOutcome
  /** The command is to run again. */
  readonly retry?: true
  /** Set once the kubelet has renewed its Lease after the command and after any wait for a reboot, which shows that the node is up. */
  readonly alive?: true
  /** Set if ssh lost its connection and the node has not rebooted. The command may have failed to log in, or may still be running. */
  readonly unknown?: true
  /**
   * Set if the Node was deleted and has not registered again. With `Tolerated`, the run continues without the node.
   * `Stops` ends the run. Resuming the run changes the value to `Accepted` if the Node is still missing.
   */
  readonly vanished?: 'Tolerated' | 'Stops' | 'Accepted'
  /** Why the turn has failed although the command may have succeeded: the Node registered anew, or went down after its turn. */
  readonly failure?: string
  /** Set once an autoscaler has begun to remove the node during its turn. The command is then not blamed if the node goes. */
  readonly isBeingRemoved?: true
  /** Set if the node was not Ready even before this command first began there. */
  readonly wasDown?: true
  /** The boot ID with which the node was returned to service, or was retired. */
  readonly finalBootId?: string
  /** A digest of the Node's UID when the command started, when the node came back, and when it was returned to service. */
  readonly nodeId?: number
  readonly retirement?: RetiredNode
}

/**
 * What the record stores about a node of `kobe node retire`. `id` and `replacedBy` are digests of a Node's UID, because
 * a replacement may have the name of its predecessor.
 */
export interface RetiredNode {
  readonly id: number
  /** Set if the node was only drained, because the run had no command. */
  readonly isEmptied?: true
  /** With `--replace`, the index of `RunRecord.seen` from which on the entries are possible replacements of this node. */
  readonly seen?: number
  /** With `--replace`: the taints that the node had, and that its replacement may have too. */
  readonly taints?: readonly string[]
  /** With `--replace`: what the node offered before its drain. It is dropped once the node has a replacement. */
  readonly offer?: Offer
  readonly replacedBy?: number
}

export type System = Readonly<Record<'kernel' | 'osImage' | 'runtime' | 'kubelet', string>>

/** One process that has worked on the run. */
export interface RunPart {
  readonly startedAt: string
  /** The Kubernetes user, and the machine on which the process ran. */
  readonly user: string
  readonly host: string
  readonly reason?: string
  /** The options with which the user has set a safeguard aside, or has decided about a node. */
  readonly overrides?: readonly string[]
  /** The freezes and the cancellation that the process has obeyed. */
  readonly requests?: readonly string[]
  /** How the part has ended. It is absent while the process works, and stays so if that is killed. */
  readonly ended?: string
}

export interface RunRecord {
  readonly id: string
  readonly startedAt: string
  readonly options: RunOptions
  /** The names of the nodes that the run has chosen. The list is absent only while the first plan is made. */
  readonly nodes?: readonly string[]
  /**
   * A digest of each chosen node's boot ID, in the order of `nodes`, or 0 for a node that was down. The digests are
   * taken at the first command after the run starts or resumes, and reveal nodes that reboot outside their turn.
   */
  readonly boots?: readonly number[] | undefined
  /** The nodes that were finished with other arguments than the schedule has now. They get another turn, after all others. */
  readonly outdated?: readonly string[]
  /** The nodes that an earlier night of the schedule has finished. They go after those that have been waiting since. */
  readonly retaken?: readonly string[]
  /** The failed workers, by name. An entry no longer counts once its node is finished. */
  readonly failures?: Readonly<Record<string, Failure>>
  /** Why the plan of the present part expects these nodes not to be drained, by name. */
  readonly blocked?: Readonly<Record<string, string>>
  /** The nodes that have failed in the scheduled run which this one has gone ahead of. They count against none of its limits. */
  readonly failedBefore?: readonly string[]
  /** The nodes that the last run of this change has left unproven. This run tries them before its first command. */
  readonly unprovenBefore?: readonly string[]
  /** With `--replace`, a digest of the UID of each Node that has existed during the run, in the order of appearance. */
  readonly seen?: readonly number[]
  /** How many entries of `seen` were there when the run began. Later ones are possible replacements. */
  readonly seenAtStart?: number
  /** The distinct combinations of versions that nodes ran before their command. Each is stored once, because most nodes share one. */
  readonly systems?: readonly System[]
  /**
   * The compressed timeline of the run. With `earlierGaps` (outages of workloads before the last resume), it lets the
   * report of a resumed run cover the whole run. No decision depends on either field.
   */
  readonly packedTimeline?: string
  readonly earlierGaps?: readonly RecordedGap[]
  /** The first and the latest parts of the run. Records of earlier releases lack the parts from before their resume. */
  readonly parts?: readonly RunPart[]
  /** The IDs of the freezes and of the cancellation that the running process obeys. */
  readonly acknowledged?: readonly string[]
  /** The criteria by which the run chose its nodes. */
  readonly selection: Pick<RolloutRequest, 'selector' | 'groups' | 'restart'>
  /** The state of each command that has started, by the name of its node. */
  readonly commands: ReadonlyMap<string, CommandRecord>
  readonly cluster?: ManagedClusterStatus
  readonly operation?: NodeOperationStatus
  /**
   * The node group and the DaemonSet pods of the last batch. A resumed run needs them to verify that batch's nodes,
   * because the operation that recorded them has ended. A retirement also keeps the workloads that it has moved, so that
   * its resume ends no machine while one of them is down again.
   */
  readonly lastBatch?: { readonly group: string } & RunMemory
  /** How often the run has been resumed, which is also the number of its present part. The first part has the number 0. */
  readonly resumes?: number
  /** The parts with a lower number have been proven: a moved pod has passed its soak on a node that one of them, or a later part, has changed. */
  readonly provenParts?: number
}

export const changeOf = ({ change, scheduled }: Partial<RunOptions>): string =>
  change ?? (scheduled ? 'scheduled' : 'manual')

export const isSameChange = (a: string, b: string): boolean => a.toLowerCase() === b.toLowerCase()

export const verbOf = ({ options }: RunRecord): 'maintain' | 'retire' => (options.retirement ? 'retire' : 'maintain')

export function wayOfRun({ retirement, drill }: RunOptions): CommandLineWay {
  if (retirement === undefined) return drill === undefined ? 'Maintain' : `${drill}Drill`
  if (retirement.replaces) return 'RetireAndReplace'
  return retirement.hasCommand ? 'Retire' : 'Empty'
}

export const roomOf = ({ makeRoom, roomNamespace, roomImage }: RunOptions): MakeRoom | undefined =>
  makeRoom ? { namespace: roomNamespace ?? DEFAULT_ROOM.namespace, image: roomImage ?? DEFAULT_ROOM.image } : undefined

/** Returns the labels and zones of the pool that a retirement empties for good, unless the user has named single nodes or lets it grow. */
export function oldPoolOf({ options, selection: { selector } }: RunRecord): Capabilities['oldPool'] {
  const isForGood = options.retirement?.replaces === false && !options.allowPoolGrowth
  return isForGood && selector?.names === undefined ? selector : undefined
}

export const isFinished = (command: CommandRecord | undefined): boolean => command?.finalBootId !== undefined

/** Whether the user's command has really been started for the node. */
export const hasBegun = (command: CommandRecord | undefined): command is CommandRecord =>
  command !== undefined && command.outcome !== 'NotStarted' && command.outcome !== 'Inherited'

export const isProven = ({ provenParts = 0 }: RunRecord, { part = 0 }: CommandRecord): boolean => part < provenParts

/** Whether the command has run in the present part. Only then does its node say anything about the present command. */
export const isOfPresentPart = ({ resumes = 0 }: RunRecord, { part = 0, outcome }: CommandRecord): boolean =>
  part === resumes && outcome !== 'Assumed'

/** Returns the finished nodes on which no moved pod has proven the change. */
export const unprovenNodes = (record: RunRecord): string[] =>
  [...record.commands].flatMap(([name, command]) => (isFinished(command) && !isProven(record, command) ? name : []))

/** Whether the run goes on without a node that has vanished. */
export const isWrittenOff = ({ vanished }: CommandRecord): boolean =>
  vanished === 'Tolerated' || vanished === 'Accepted'

export const isSkipped = ({ options }: RunRecord, name: string): boolean => options.skip?.includes(name) === true

export function failureOf(record: RunRecord, name: string): Failure | undefined {
  const { failures = {}, commands } = record
  const counts = Object.hasOwn(failures, name) && !isFinished(commands.get(name)) && !isSkipped(record, name)
  return counts ? failures[name] : undefined
}

export const isSetAside = (record: RunRecord, name: string): boolean =>
  isSkipped(record, name) || (failureOf(record, name)?.turn ?? 'First') !== 'First'

/** Returns the entries of the nodes whose command has started, and that are not finished, unless the run goes on without them. */
export const unfinishedCommands = (record: RunRecord): [string, CommandRecord][] =>
  [...record.commands].filter(
    ([name, command]) =>
      !isFinished(command) &&
      !isWrittenOff(command) &&
      !isSkipped(record, name) &&
      failureOf(record, name)?.turn !== 'None',
  )

export const finishedCount = (record: RunRecord): number =>
  [...record.commands].filter(([name, command]) => isFinished(command) && !isSkipped(record, name)).length

/** Returns the record with the node's entry set to `command`, or with the entry removed if `command` is undefined. */
export function withCommand(record: RunRecord, node: string, command: CommandRecord | undefined): RunRecord {
  const commands = new Map(record.commands)
  if (command === undefined) commands.delete(node)
  else commands.set(node, command)
  return { ...record, commands }
}
