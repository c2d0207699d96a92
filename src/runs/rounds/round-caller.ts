/** Defines what passes between a round and its caller. */

import type { MaintainRequest, RunError } from '../../core/maintain/maintain-request.ts'
import type { Wave } from '../../core/maintain/rounds/plan-round.ts'
import type { Round } from '../../core/maintain/rounds/round.ts'
import type { RolloutPlan } from '../../core/nodes/state/cluster-insight.ts'
import type { Caller, RunCluster } from '../caller.ts'
import type { Outcome } from '../run.ts'
import type { ClusterRow } from './round-status.ts'

export interface RoundRequest {
  /** What each cluster's run is asked for. */
  readonly request: MaintainRequest
  readonly waves: readonly Wave[]
  /** The cluster that `--context` has named. */
  readonly only: string | undefined
  readonly skipsGate: boolean
  /** True with `--retry-changed`, which says that a script was edited. */
  readonly isEdited: boolean
}

/** A connection of its own to one cluster. A run may close its client, so it shares none with the round. */
export interface Connection {
  readonly cluster: RunCluster
  readonly caller: Caller
  /** The words that choose this cluster in a command line that its run prints. */
  readonly clusterOptions: readonly string[]
  /** Prints what has become of a run. */
  report(outcome: Outcome): Promise<void>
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
  readonly refusal?: RunError | undefined
}

export interface RoundCaller extends Pick<Caller, 'cancel' | 'receivers' | 'say' | 'editedScript'> {
  connect(context: string): Promise<Connection>
  showPlan(round: Round, plans: readonly ClusterPlan[]): Promise<void>
  /** Rejects unless the user accepts the plan, or the abort. */
  confirm(plans: readonly ClusterPlan[] | 'abort'): Promise<void>
}

export interface RoundOutcome {
  /** It is absent if no round was open, and none has begun. */
  readonly round?: number | undefined
  readonly rows: readonly ClusterRow[]
  readonly verdict?: 'Succeeded' | 'Unfinished' | 'Blocked' | 'Failed' | 'Cancelled' | 'Refused' | 'Aborted'
  /** Says which time nobody has watched. */
  readonly unwatched?: string | undefined
  readonly error?: RunError | undefined
  /** The cluster whose run has ended with that error. */
  readonly failedIn?: string | undefined
  readonly refusesPlan?: boolean
}
