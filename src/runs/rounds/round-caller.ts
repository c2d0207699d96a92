/** Defines what passes between a round and its caller. */

import type { NodeAccount } from '../../api/node-outcomes.ts'
import type { MaintainRequest, RunError } from '../../core/maintain/maintain-request.ts'
import type { NodeStanding } from '../../core/maintain/receipts/change-standing.ts'
import type { Rejection } from '../../core/maintain/rounds/decisions.ts'
import type { Round, Wave } from '../../core/maintain/rounds/round.ts'
import type { RoundMark } from '../../core/maintain/rounds/round-mark.ts'
import type { RolloutPlan } from '../../core/nodes/state/cluster-insight.ts'
import type { Caller, Outcome, RunCluster } from '../caller.ts'

export interface RoundRequest {
  /** What each cluster's run is asked for. */
  readonly request: MaintainRequest
  readonly waves: readonly Wave[]
  /** The cluster that `--context` has named. */
  readonly only: string | undefined
  readonly skipsGate: boolean
  /** True with `--retry-changed`, which says that a file was edited which the digest does not cover. */
  readonly isEdited: boolean
  /** True for `kobe node approve`, whose reason is that of the request. */
  readonly approves?: boolean | undefined
  /** The line of `kobe node approve` for this file, which the advice prints. */
  readonly approveLine?: string
}

/** A connection of its own to one cluster. A run may close its client, so it shares none with the round. */
export interface Connection {
  readonly cluster: RunCluster
  readonly caller: Caller
  /** The words that choose this cluster in a command line that its run prints. */
  readonly clusterOptions: readonly string[]
  close(): void
}

/** What the plan of a round says of one cluster. */
export interface ClusterPlan {
  readonly context: string
  readonly wave: number
  /** It is absent if the cluster is finished, does not answer, or would refuse the run before it has a plan. */
  readonly plan?: RolloutPlan | undefined
  readonly isDue: boolean
  /** Set if no node is due, but one gets the command again for the sake of a later wave. */
  readonly repeats?: true
  readonly note?: string | undefined
  /** Says why the cluster does not answer. */
  readonly silence?: string
  readonly refusal?: RunError | undefined
}

export interface RoundCaller extends Pick<Caller, 'cancel' | 'receivers' | 'say' | 'editedScript'> {
  connect(context: string): Promise<Connection>
  showPlan(round: Round, plans: readonly ClusterPlan[]): Promise<void>
  /** Rejects unless the user accepts the plan, the abort or the approval. */
  confirm(what: readonly ClusterPlan[] | 'abort' | Proposal): Promise<void>
}

export interface ClusterRow {
  readonly context: string
  /** The number of its wave, from 1 on. */
  readonly wave: number
  /** `Waiting` has not been reached by the round with the present command. `Idle` has no due node, and needs no round. */
  readonly state:
    | 'Waiting'
    | 'Working'
    | 'Unfinished'
    | 'Failed'
    | 'Unhealthy'
    | 'Baking'
    | 'Finished'
    | 'Idle'
    | 'Unreachable'
    | 'Unauthorized'
  readonly provenAt?: string
  readonly bakesUntil?: string
  readonly watchedUntil?: string
  /** The process that is waiting, and keeps judging the cluster. */
  readonly watchedBy?: string
  readonly freeze?: string
  /** Set if its wave needs an approval, and the round has yet to finish there. */
  readonly approval?: 'Missing' | 'Given'
  /** What has happened to changed nodes without holding the round, and why the bake time last began anew. */
  readonly remarks?: readonly string[]
  /** Why it has failed, is not healthy, or does not answer. */
  readonly why?: string
  /** Set once only blocked, set-aside or excluded nodes remain there. */
  readonly isThrough?: true
  /** The nodes that Kobe keeps cordoned, and those that are not Ready. */
  readonly cordoned: readonly string[]
  readonly down: readonly string[]
  /** The nodes that the round has left there. */
  readonly left: readonly NodeAccount[]
  readonly nodes: readonly NodeStanding[]
  /** The control nodes that lack the change, because the file names no group. */
  readonly controlNodes: readonly string[]
}

/** What the clusters hold about the latest round. */
export interface RoundStatus {
  readonly round?: number | undefined
  readonly ended?: RoundMark['ended']
  readonly roundStart?: string | undefined
  readonly rejection?: Rejection | undefined
  readonly rows: readonly ClusterRow[]
}

/** An approval that the user has yet to confirm, with its evidence. */
export interface Proposal extends RoundStatus {
  /** The clusters whose wave it opens. It has none if it lifts a rejection, or sets nodes aside. */
  readonly contexts: readonly string[]
  readonly setAside: readonly string[]
  /** In which ways the file is less strict than the round was. An approval that accepts those does nothing else. */
  readonly weakenings?: readonly string[]
}

export interface RoundOutcome extends Outcome {
  /** It is absent if no round was open, and none has begun. */
  readonly round?: number | undefined
  readonly rows: readonly ClusterRow[]
  /** Says which time nobody has watched. */
  readonly unwatched?: string | undefined
  /** The cluster whose run has ended with the error. */
  readonly failedIn?: string | undefined
  /** What the round was waiting for when its time ended. */
  readonly waitsFor?: string | undefined
  /** The errors of runs that a rejection has taken the place of. */
  readonly runError?: RunError | undefined
  readonly approved?: Proposal
}
