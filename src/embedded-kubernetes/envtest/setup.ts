/**
 * Defines what `kobe envtest` and its stand-ins for etcd and kube-apiserver tell each other. envtest hides the output
 * of its servers, so they report through a log file.
 */

export interface Setup {
  readonly garbageCollection: boolean
  readonly workloads: boolean
  /** The flags of either server that the user wants ignored instead of refused, without their leading dashes. */
  readonly ignoredFlags: readonly string[]
}

/**
 * The kinds of report that a stand-in writes:
 * - `started`: the API server is serving.
 * - `refused`: the test suite asked for something that the server cannot do.
 * - `missing`: the server started without a feature that it was asked for.
 * - `failed`: something else went wrong, which envtest may have retried.
 */
export type ReportKind = 'started' | 'refused' | 'missing' | 'failed'

export type Report = (kind: ReportKind, message: string) => void

/** The log file in the folder of the stand-ins. It has a line `kind: message` for each report. */
export const LOG_FILE = 'kobe-envtest.log'

export class Unsupported extends Error {
  override readonly name = 'Unsupported'
}
