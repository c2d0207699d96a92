/** What an embedded cluster tells its holder about the simulation. It outlasts the pods and namespaces that it is about. */

export const SIMULATION_REPORT_PATH = '/simulation'

/** The reason of the Event for what goes on in a simulation although Kubernetes would stop it. */
export const WOULD_NOT_START = 'WouldNotStart'
/** The reason of the Event for a pod that starts without an object, which something that never ran here could have written. */
export const ASSUMED_PRESENT = 'AssumedPresent'

export interface Finding {
  /** Such as `Deployment shop/web`. */
  readonly subject: string
  readonly reason: string
  readonly message: string
}

export interface Findings {
  /** What has been held up for some seconds, and still is. */
  readonly waiting: readonly Finding[]
  /** What was let through with a warning. */
  readonly passed: readonly Finding[]
  /** Whether a pod is on its way, and not known to be held up. */
  readonly isStarting?: boolean
  /** The number of Jobs, and of Helm tests, whose pods have started. */
  readonly jobs: number
  readonly tests: number
}

/** A final report also has what has only just begun to wait. */
export type ReadFindings = (isFinal?: boolean) => Findings

export const NO_FINDINGS: Findings = { waiting: [], passed: [], jobs: 0, tests: 0 }

export interface SimulationReport extends Findings {
  readonly strict: boolean
  /** Set if the cluster reports a version whose API it does not serve. */
  readonly notice?: string | undefined
}
