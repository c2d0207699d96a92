/** Defines what a run returns about its nodes once it has worked on them. */

import type { NodeOperation } from '../api/v1alpha1/node-operation.ts'
import type { RunError } from '../core/maintain/maintain-request.ts'
import type { NodeChanges } from '../core/maintain/node-changes.ts'
import type { RunRecord } from '../core/maintain/record.ts'
import type { Timeline } from '../core/timeline/timeline.ts'
import type { SkippedNode } from './choose-nodes.ts'
import type { CordonedNode } from './cordoned-nodes.ts'
import type { UnreleasedNode } from './node-marks.ts'

export interface RunResult extends NodeChanges {
  /** The emptied nodes that the user may now delete. Set only for `kobe node retire`. */
  readonly deletable?: readonly string[]
  readonly done: readonly string[]
  /** The nodes of `done` that got another command or other arguments than the last resume had. */
  readonly doneWithOtherCommand?: readonly string[]
  readonly notDone: readonly string[]
  readonly suspects: readonly string[]
  readonly skipped: readonly SkippedNode[]
  /** The nodes that the run has gone on without, by `--skip` or `--max-failed`. */
  readonly setAside: readonly SkippedNode[]
  readonly cordoned: readonly CordonedNode[]
  /** The nodes from which Kobe could not remove the run's annotations and taints, because the cluster refused the write. */
  readonly unreleased: readonly UnreleasedNode[]
  readonly resumable: boolean
}

export interface Ending {
  readonly record: RunRecord
  readonly operation: NodeOperation | undefined
  readonly timeline: Timeline | undefined
  /** Whether the operation has ended, and was not cut short. */
  readonly hasEnded: boolean
  /** It is undefined if the run could not clean up. */
  readonly result: RunResult | undefined
  /** What to do after a failed operation. */
  readonly remedy: string | undefined
  readonly error: RunError | undefined
  /** The finished nodes that still exist. */
  readonly remaining: readonly string[]
}
