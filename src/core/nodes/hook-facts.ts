/** Defines what the node planners observe of an operation's hook Jobs. */

import type { JobProgress } from '../node-jobs/job-progress.ts'

export interface HookJob extends JobProgress {
  /** The name of the node that the Job is for. */
  readonly node: string
  /** The time at which the Job times out, in epoch milliseconds. */
  readonly timesOutAt?: number
  /** The Job's metadata. It is absent if the API server refused to create the Job. */
  readonly metadata?: {
    readonly name: string
    readonly namespace?: string
    readonly uid: string
    readonly annotations?: Readonly<Record<string, string>>
  }
}

/** The observed Jobs of an operation's hooks. Both fields are absent while the Jobs cannot be read for a temporary reason. */
export interface HookFacts {
  /** The operation's Jobs in this batch and the previous one, such as those of hooks and image pulls, by the name of the Job. */
  readonly hookJobs?: ReadonlyMap<string, HookJob>
  /** The reason why the Jobs cannot be read, if that failure is permanent or has lasted too long. */
  readonly hookJobsError?: string
}
