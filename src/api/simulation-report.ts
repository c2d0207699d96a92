/** What an embedded cluster tells its holder about the simulation. It outlasts the pods and namespaces that it is about. */

export const SIMULATION_REPORT_PATH = '/simulation'

/** The reason of the Event for what goes on in a simulation although Kubernetes would stop it. */
export const WOULD_NOT_START = 'WouldNotStart'
/** The reason of the Event for a pod that starts without an object, which something that never ran here could have written. */
export const ASSUMED_PRESENT = 'AssumedPresent'

export const ASSUMED_READY = 'AssumedReady'
export const NO_CONTROLLER = 'NoController'
export const BROKEN_REFERENCE = 'BrokenReference'

/** The limit of each list in a report. */
export const MAX_FINDINGS = 1000

export interface Finding {
  /** Such as `Deployment shop/web`. */
  readonly subject: string
  readonly reason: string
  readonly message: string
  /** The entries of `assumePresent` that would cover it, or for `NoController` those of `assumeReady`. */
  readonly declarations?: readonly string[] | undefined
  /** A workload that has the right to write what is missing. */
  readonly writer?: string | undefined
}

export interface Waiting extends Finding {
  /** Whether it keeps a pod from starting. That fails the job of a strict cluster. */
  readonly cannotStart: boolean
  readonly isDeleted: boolean
}

export interface Findings {
  /** What has been held up for some seconds, and still is. */
  readonly waiting: readonly Waiting[]
  /** What was let through with a warning. */
  readonly passed: readonly Finding[]
  /** Set in the final report of a strict cluster. */
  readonly references?: readonly Finding[] | undefined
  /** How often each admission webhook was not called. */
  readonly skippedWebhooks?: Readonly<Record<string, number>> | undefined
  /** Set in a final report if the simulation has not caught up with the last writes in time. */
  readonly isIncomplete?: boolean
  /** The number of Jobs, and of Helm tests, whose pods have started. */
  readonly jobs: number
  readonly tests: number
}

/** The longest that a final report waits for the simulation. Only that of a strict cluster decides a job. */
export const FINAL_WAIT_MS = { strict: 30_000, otherwise: 3_000 }

export const NO_FINDINGS: Findings = { waiting: [], passed: [], jobs: 0, tests: 0 }

export interface SimulationReport extends Findings {
  readonly strict: boolean
  readonly failOnReferences?: true | undefined
  /** Set if the cluster reports a version whose API it does not serve. */
  readonly notice?: string | undefined
}

/** The forms of a pool's declarations. */
export const DECLARATION_PATTERNS = {
  assumePresent:
    '^(secret|configmap|sysctl|service|endpoints|serviceaccount|persistentvolumeclaim|role|clusterrole|deployment|statefulset|replicaset|replicationcontroller)/[-_a-z0-9.:*]+$',
  assumeReady: '^[-a-z0-9]+(\\.[-a-z0-9]+){2,}$',
} as const
