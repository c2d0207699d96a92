/**
 * Defines the report in which an embedded cluster tells the lease holder what its simulation has found. Findings stay
 * in the report after their pods and namespaces are deleted.
 */

export const SIMULATION_REPORT_PATH = '/simulation'

/** The reason of the Event about an object that the simulation lets proceed, although real Kubernetes would block it. */
export const WOULD_NOT_START = 'WouldNotStart'
/**
 * The reason of the Event about a pod that starts although an object that it needs is missing. The simulation assumes
 * that a program that does not run here would have created the object.
 */
export const ASSUMED_PRESENT = 'AssumedPresent'

export const ASSUMED_READY = 'AssumedReady'
export const NO_CONTROLLER = 'NoController'
export const BROKEN_REFERENCE = 'BrokenReference'
/** The reason of a finding about a feature that a job has used, but that does nothing in this cluster. */
export const NO_EFFECT = 'NoEffect'

/** What a client is told when it writes a NetworkPolicy that nothing enforces, and what the job is told at its end. */
export const UNENFORCED_POLICY = {
  warning: 'nothing enforces NetworkPolicies in this cluster, so this policy blocks no traffic',
  finding: 'nothing enforces NetworkPolicies here, so all traffic was allowed',
}

/** The maximum number of findings that each source of a report keeps. A list that joins several sources can be longer. */
export const MAX_FINDINGS = 1000

export interface Finding {
  /** The object that the finding is about, such as `Deployment shop/web`. */
  readonly subject: string
  readonly reason: string
  readonly message: string
  /**
   * The entries that the user could add to the pool's `assumePresent` to accept this finding. For the reason
   * `NoController`, they are entries for `assumeReady`.
   */
  readonly declarations?: readonly string[] | undefined
  /** A workload that has permission to create the missing object, and so might create it on a real cluster. */
  readonly writer?: string | undefined
}

export interface Waiting extends Finding {
  /** Whether this finding keeps a pod from starting. In a strict cluster, that fails the job that uses the cluster. */
  readonly cannotStart: boolean
  readonly isDeleted: boolean
}

export interface Findings {
  /** The objects that have been blocked for some seconds, and still are. */
  readonly waiting: readonly Waiting[]
  /** The objects that the simulation let proceed with a warning. */
  readonly passed: readonly Finding[]
  /**
   * The references that lead nowhere, such as a Service that selects no pod. Only a final report has them, and a
   * simulated cluster reports them only if it is strict.
   */
  readonly references?: readonly Finding[] | undefined
  /** How often each admission webhook was not called. */
  readonly skippedWebhooks?: Readonly<Record<string, number>> | undefined
  /** Whether this is a final report that timed out before the simulation had processed the last writes. */
  readonly isIncomplete?: boolean
  /** `jobs` and `tests` count the Jobs and the Helm tests whose pods have started. */
  readonly jobs: number
  readonly tests: number
}

/**
 * The maximum time that a final report waits for the simulation to catch up. A strict cluster waits longer, because
 * only its report can fail a job.
 */
export const FINAL_WAIT_MS = { strict: 30_000, otherwise: 3_000 }

export const NO_FINDINGS: Findings = { waiting: [], passed: [], jobs: 0, tests: 0 }

export interface SimulationReport extends Findings {
  readonly strict: boolean
  readonly failOnReferences?: true | undefined
  /**
   * A warning about the cluster's Kubernetes version or control plane, for example that it reports a version whose API
   * it does not serve.
   */
  readonly notice?: string | undefined
}

/** The patterns that the entries of a pool's `assumePresent` and `assumeReady` must match. */
export const DECLARATION_PATTERNS = {
  assumePresent:
    '^(secret|configmap|sysctl|service|endpoints|serviceaccount|persistentvolumeclaim|role|clusterrole|deployment|statefulset|replicaset|replicationcontroller)/[-_a-z0-9.:*]+$',
  assumeReady: '^[-a-z0-9]+(\\.[-a-z0-9]+){2,}$',
} as const
