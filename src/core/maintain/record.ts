/** What a run of `kobe node maintain` or `kobe node retire` stores in its cluster. It never holds the text or output of a command. */

import type { ManagedClusterStatus, OperationLock } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperationStatus } from '../../api/v1alpha1/node-operation.ts'
import type { RecordedGap } from '../../api/v1alpha1/operation-result.ts'
import type { Overrides } from '../../api/v1alpha1/overrides.ts'
import type { RolloutRequest } from '../nodes/state/cluster-insight.ts'
import type { DrillPace } from '../nodes/state/command.ts'
import type { Retirement } from '../nodes/state/retirement.ts'

/** The ConfigMap with the record, and the Lease that guards it. */
export const RUN_OBJECT = { namespace: 'kube-system', name: 'kobe-maintain' } as const

/** The record has to fit into a ConfigMap. */
export const MAX_NODES = 2_000

export interface RunOptions {
  /** Absent in a run of `kobe node maintain`. */
  readonly retirement?: Retirement
  /** Set only in a run of `kobe node drill`. */
  readonly drill?: DrillPace
  readonly commandTimeout: string
  readonly nodeTimeout: string
  readonly settleTime: string
  readonly reboots: boolean
  readonly settleEveryNode?: boolean
  readonly soak?: string
  readonly recoveryTimeout?: string
  /** How many checks the run has, by their option. A resume has to give as many again. */
  readonly checks?: Readonly<Record<'--healthy-if' | '--next-if', number>>
  /** Whether the user has given `nodeTimeout`. */
  readonly hasNodeTimeout?: boolean
  readonly drainTimeout?: string
  readonly loadBalancerDelay?: string
  readonly force?: boolean
  readonly allowUnreadyWorkers?: boolean
  readonly maxUnavailable?: number | string
  readonly allowLastWorker?: boolean
  readonly overrides?: Overrides
}

/** An exit code, or why there is none. `Assumed` is the user's word that the node is done. */
export type CommandOutcome = number | 'NotStarted' | 'TimedOut' | 'Interrupted' | 'Assumed'

export interface CommandRecord {
  /** Stored before the command starts. */
  readonly startedAt: string
  /** The node's boot ID at that time. */
  readonly bootId: string
  /** What the node ran at that time, as an index into `systems` of the run. */
  readonly system?: number
  readonly endedAt?: string
  readonly outcome?: CommandOutcome
  /** The command is to run again. */
  readonly retry?: true
  /** The node's Lease has changed since the command, and since the wait for a reboot. */
  readonly alive?: true
  /** The connection was lost, and the node has not rebooted. The command may have failed to log in, or may still be running. */
  readonly unknown?: true
  /** The Node was deleted, and has not registered again. `Stops` ends the run, and a resume makes it `Accepted`. */
  readonly vanished?: 'Tolerated' | 'Stops' | 'Accepted'
  /** The boot ID with which the node was returned to service, or was retired. */
  readonly finalBootId?: string
  readonly retirement?: RetiredNode
}

/** Nodes are identified by a digest of their UID, because a replacement may have the name of its predecessor. */
export interface RetiredNode {
  readonly id: number
  /** The run had no command. */
  readonly isEmptied?: true
  /** With `--replace`: the length of `seen` when the command started. Later entries are new nodes. */
  readonly seen?: number
  /** With `--replace`: the taints that the node had, and that its replacement may have too. */
  readonly taints?: readonly string[]
  readonly replacedBy?: number
}

export type System = Readonly<Record<'kernel' | 'osImage' | 'runtime' | 'kubelet', string>>

export interface RunRecord {
  readonly id: string
  readonly startedAt: string
  readonly options: RunOptions
  /** The chosen nodes. Absent only while the first plan is made. */
  readonly nodes?: readonly string[]
  /** A digest of each chosen node's boot ID when the first command since the start or resume began. It is 0 for a node that was down. */
  readonly boots?: readonly number[] | undefined
  /** With `--replace`: each Node since the first command, in the order of their appearance. */
  readonly seen?: readonly number[]
  /** Nodes mostly run the same versions, so each combination is stored once. */
  readonly systems?: readonly System[]
  /** The compressed timeline and the earlier gaps let the report of a resumed run begin at its start. No decision depends on them. */
  readonly packedTimeline?: string
  readonly earlierGaps?: readonly RecordedGap[]
  /** How they were chosen. */
  readonly selection: Pick<RolloutRequest, 'selector' | 'groups' | 'restart'>
  /** By the name of the node. */
  readonly commands: ReadonlyMap<string, CommandRecord>
  readonly cluster?: ManagedClusterStatus
  readonly operation?: NodeOperationStatus
  /** What the nodes of the last batch need to be verified after their operation has ended. */
  readonly lastBatch?: { readonly group: string } & Pick<OperationLock, 'daemons'>
}

export const isFinished = (command: CommandRecord | undefined): boolean => command?.finalBootId !== undefined

/** Whether the run goes on without a node that has vanished. */
export const isWrittenOff = ({ vanished }: CommandRecord): boolean =>
  vanished === 'Tolerated' || vanished === 'Accepted'

/** The nodes whose command has started, and that are not back in service. */
export const unfinishedCommands = ({ commands }: RunRecord): [string, CommandRecord][] =>
  [...commands].filter(([, command]) => !isFinished(command) && !isWrittenOff(command))

export const finishedCount = ({ commands }: RunRecord): number => [...commands.values()].filter(isFinished).length

/** Without a command, it removes the node's entry. */
export function withCommand(record: RunRecord, node: string, command: CommandRecord | undefined): RunRecord {
  const commands = new Map(record.commands)
  if (command === undefined) commands.delete(node)
  else commands.set(node, command)
  return { ...record, commands }
}
