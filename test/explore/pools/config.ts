/** Configures a small world: the pool, the possible disturbances, and how often they may occur. */

import type { PoolSpec } from '../../../src/api/v1alpha1/cluster-pool.ts'
import type { PrunedField } from './pruning.ts'
import type { Budget, CleanupFault, KindName } from './world.ts'

/** Changes of the spec by a person. */
export type Edit =
  | 'v1'
  | 'v2'
  | 'bad'
  | 'hang'
  | 'full'
  | 'stuck'
  | 'pause'
  | 'resume'
  | 'grow'
  | 'shrink'
  | 'gate'
  | 'badGate'
  | 'noGate'

export type Command = 'pause' | 'resume' | 'restart' | 'undo' | 'clear'

export interface WorldConfig {
  readonly name: string
  readonly spec: Partial<PoolSpec>
  readonly budget: Partial<Budget>
  /** An older CRD lacks one of these status fields. */
  readonly pruned?: readonly PrunedField[]
  /** What a person may change, in any order. */
  readonly edits?: readonly Edit[]
  /** An edit that has rolled out before the exploration begins. */
  readonly rolledOut?: Edit
  /** The pool uses a shared BootstrapConfig, whose edits count against the budget of edits too. */
  readonly shared?: boolean
  readonly commands?: readonly Command[]
  /** Kinds whose watch may lag. */
  readonly lagging?: readonly KindName[]
  /** The reconciles that may pause between their writes. Defaults to all. */
  readonly pausing?: readonly ('pool' | 'instance' | 'lease')[]
  /** What may be deleted by hand. */
  readonly deletes?: readonly ('pool' | 'instance' | 'lease')[]
  /** The last lease that may be requested (or the only one) refuses outdated members. */
  readonly freshOnly?: boolean
  /** The first lease asks for a verified cleanup. */
  readonly verified?: boolean
  /** The faults that may affect the verified cleanup. */
  readonly cleanupFaults?: readonly CleanupFault[]
  /** Leases expire after two ticks. By default they never expire. */
  readonly leasesExpire?: boolean
  /** If true (the default), the pool starts full and settled. If false, it has just been created. */
  readonly filled?: boolean
}
