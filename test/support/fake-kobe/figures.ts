/** Definitions shared by the processes of the fake Kobe and the tests that use it. */
export const NAMESPACE = 'kobe-system'

/** An operator's statistics since they were last requested. */
export interface OperatorFigures {
  /** Requests by verb and kind, such as `patch ClusterLease/status`. */
  readonly written: Readonly<Record<string, number>>
  readonly read: Readonly<Record<string, number>>
  /** The event loop delay in milliseconds. */
  readonly loopDelayMs: { readonly p50: number; readonly p99: number; readonly max: number }
  /** CPU time since the start of the process. */
  readonly cpuMs: number
}
