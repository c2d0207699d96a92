/** Defines what passes between a run and its caller: a cluster with its clock, callbacks for everything outside of it, and the ending. */

import type { NodeCause } from '../api/node-outcomes.ts'
import type { ManagedCluster } from '../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation, NodeOperationStatus } from '../api/v1alpha1/node-operation.ts'
import type { Receiver } from '../api/v1alpha1/notifications.ts'
import type { Endpoint } from '../controllers/notifications/send.ts'
import type { CommandValues, Surroundings } from '../core/maintain/command/targets.ts'
import type { Account } from '../core/maintain/end/account.ts'
import type { Ending } from '../core/maintain/end/ending.ts'
import type { Halt } from '../core/maintain/maintain-request.ts'
import type { CommandOutcome, RunRecord } from '../core/maintain/record/record.ts'
import type { NodeChanges } from '../core/maintain/turns/node-changes.ts'
import type { RolloutPlan } from '../core/nodes/state/cluster-insight.ts'
import type { Note } from '../core/plan.ts'
import type { Timeline } from '../core/timeline/timeline.ts'
import type { KubeClient } from '../kube/client/client.ts'
import type { Clock } from '../kube/clock.ts'
import type { Log } from '../kube/log.ts'
import type { request } from '../net/request.ts'
import type { ClientAt } from '../providers/provider.ts'
import type { Choice } from './choose-nodes.ts'
import type { CordonedNode } from './cordoned-nodes.ts'
import type { startPrivateHost } from './private-host.ts'

export interface RunCluster {
  /** `close` also ends any credential plugin that is waiting for a login. */
  readonly client: KubeClient & { disconnect(): void; close(): void }
  readonly clientAt: ClientAt
  /** The API server's clock. */
  readonly clock: Clock
  readonly context: string
  readonly server: string
}

/** One start of a user's command. */
export interface Call {
  readonly command: readonly string[]
  /** The node's values for placeholders such as `{node}`. Undefined for a command that is about the whole cluster. */
  readonly values: CommandValues | undefined
  /** The value of `{round-start}`, if the run is part of a round. */
  readonly roundStart?: string | undefined
  readonly timeoutMs: number
  /** The signal that kills the command when it is aborted. */
  readonly signal: AbortSignal
  /** Stores the outcome. It is called before the rest of the output is printed, and must not reject. */
  readonly storeOutcome?: (outcome: CommandOutcome) => Promise<void>
}

export interface Captured {
  readonly outcome: CommandOutcome
  readonly stdout: readonly string[]
  /** The last line of stderr that is not empty. */
  readonly line: string
}

export interface Follower {
  /** Is called several times a second, also if nothing has changed. */
  operation(operation: NodeOperation, record: RunRecord): void
  note(note: Omit<Note, 'about'>): void
  /** `hasEnded` is false if the operation was cut short. */
  done(hasEnded: boolean): Promise<void>
}

export interface RunResult extends NodeChanges {
  /** The emptied nodes that the user may now delete. Set only for `kobe node retire`. */
  readonly deletable?: readonly string[]
  readonly done: readonly string[]
  /** The nodes of `done` that got another command or other arguments than the last resume had. */
  readonly doneWithOtherCommand?: readonly string[]
  readonly notDone: readonly string[]
  readonly suspects: readonly string[]
  readonly skipped: readonly NodeCause[]
  /** The nodes that the run has gone on without, by `--skip` or `--max-failed`. */
  readonly setAside: readonly NodeCause[]
  readonly cordoned: readonly CordonedNode[]
  /** The nodes from which Kobe could not remove the run's annotations and taints, because the cluster refused the write. */
  readonly unreleased: readonly NodeCause[]
  readonly resumable: boolean
}

/**
 * What an unfinished run leaves behind: workloads that have not recovered (`damage`), and nodes whose change was not
 * verified. The user is warned about these before the run's record is deleted.
 */
export interface Leftovers {
  readonly damage: readonly string[]
  readonly unverified: readonly string[]
  /** The last message of a run that was killed while moved pods failed or had not recovered. Such a run has no `damage`. */
  readonly unsettled?: string
  /** The nodes that have a new taint, fewer resources or failing pods since their command. The abort cordons them as suspect. */
  readonly broken?: readonly string[]
  /** The nodes that came back from their command, and are down now. */
  readonly down?: readonly string[]
  /** The nodes that look sound, but have had the command that has probably broken a suspect node or has taken one down. */
  readonly sameChange?: readonly string[]
  /** The nodes that the abort returns to service. Set only for `kobe node retire`. */
  readonly givenBack?: readonly string[]
  /** The nodes in `givenBack` for which the user's command has already started. */
  readonly commanded?: readonly string[]
}

export interface Abort {
  /** Whether anything has been removed or given back. */
  readonly aborted: boolean
  readonly hasRun: boolean
  readonly cordoned: readonly CordonedNode[]
  readonly suspects: readonly string[]
  readonly leftovers: Leftovers
}

/** An ending, with as much as is known of its run. The account and the result are absent if the run could not clean up. */
export interface Conclusion extends Ending {
  readonly account?: Account
  readonly result?: RunResult
  readonly abort?: Abort
  /** How many nodes this process has finished, and the retired nodes that still exist. */
  readonly finished?: number
  readonly remaining?: readonly string[]
  readonly record?: RunRecord
  readonly operation?: NodeOperation | undefined
  readonly timeline?: Timeline | undefined
  /** Whether the operation has ended, and was not cut short. */
  readonly hasEnded?: boolean
}

/** What has become of a request. A dry run has no ending, unless it is refused. */
export interface Outcome extends Partial<Conclusion> {
  readonly undelivered?: readonly FailedReceiver[]
  /** Set if a dry run has found that the run would be refused. */
  readonly refusesPlan?: boolean
}

export interface RunReceiver extends Receiver {
  readonly endpoint: Endpoint
  /** A heartbeat is a webhook that gets only `Succeeded` and `Unfinished`, also from a run that had nothing to do. */
  readonly isHeartbeat?: boolean
}

export type FailedReceiver = Readonly<Record<'receiver' | 'why', string>>

export interface Caller {
  /** The name of this process in the run's lock, and that of its machine. */
  readonly identity: string
  readonly host: string
  /** Lets the nodes in progress finish, and starts no others. */
  readonly cancel: AbortSignal
  /** Ends the user's commands that are in progress. */
  readonly kill: AbortSignal
  readonly receivers: readonly RunReceiver[]
  /** Returns a private host that other runs have used before. */
  readonly startHost?: typeof startPrivateHost
  /** Set if a next pod starts after this one has handed over. */
  readonly handsOver?: boolean
  /** Returns why no further node may begin now, for a reason outside of the cluster. It acts as a freeze does. */
  readonly hold?: () => string | undefined
  /** Returns a script of the command that has changed since the request was made. No node gets the command from then on. */
  readonly editedScript?: (() => string | undefined) | undefined
  /** Returns why its round lets the command begin on no further node, even on one that is drained already. */
  readonly halt?: () => Halt | undefined
  /** Returns the time of `--until` by the cluster's clock, which is known only after the first response. */
  until(): number | undefined
  surroundings(): Promise<Surroundings>
  /** `Info` is part of the run's story, `Step` and `Wait` say what takes time, and `Outage` is about the connection. */
  say(kind: 'Info' | 'Step' | 'Wait' | 'Warning' | 'Outage', text: string): void
  /** May throw to refuse the run. */
  showPlan(choice: Choice, record: RunRecord, cluster: ManagedCluster): Promise<void>
  showCheck(text: string, event: { readonly passed: boolean }): void
  /** Rejects unless the user accepts the plan, or the abort that returns these nodes to service. */
  confirm(what: { readonly plan: RolloutPlan } | { readonly givenBack: readonly string[] }): Promise<void>
  /** Runs a node's command, which is empty if `kobe node retire` has none. Neither this nor `capture` may reject. */
  runCommand(call: Call & { readonly values: CommandValues }): Promise<CommandOutcome>
  /** Runs a command without showing its output. With `mergesStreams`, its stdout counts as stderr. */
  capture(call: Call, mergesStreams?: boolean): Promise<Captured>
  follow(record: RunRecord, plan: RolloutPlan, hasRebooted: (node: string) => boolean): Follower
  /** Returns why an operation has failed, without what the caller shows by itself. */
  causeOf(ended: NodeOperationStatus): string | undefined
  /** Is called before the last notification, which may take a while. */
  keepReport(conclusion: Conclusion, run: string): void
  showOutcome(outcome: Outcome): Promise<void>
  /** Replaces what is too slow, or too rare, on a virtual clock. */
  readonly virtual?: {
    readonly tickMs: number
    readonly id: string
    readonly log: Log
    readonly request: typeof request
    readonly startHost: typeof startPrivateHost
    digestOf(text: string, salt: string): string
  }
}
