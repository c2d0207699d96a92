/** What `kobe envtest` and its stand-ins tell each other. envtest hides the output of its servers, so they report through a file. */

export interface Setup {
  readonly garbageCollection: boolean
  readonly workloads: boolean
  /** Flags of either server, without their dashes, that the user has chosen to do without. */
  readonly ignoredFlags: readonly string[]
}

/**
 * `refused`: the suite asked for what the server cannot do. `missing`: the server started without a part that it was asked for.
 * `failed`: something else went wrong, which envtest may have retried.
 */
export type ReportKind = 'started' | 'refused' | 'missing' | 'failed'

export type Report = (kind: ReportKind, message: string) => void

/** It lies beside the stand-ins, and has a line `kind: message` for each report. */
export const LOG_FILE = 'kobe-envtest.log'

export class Unsupported extends Error {
  override readonly name = 'Unsupported'
}
