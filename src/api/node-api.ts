/** The aggregated API that Kobe serves inside a member with containers. The member's API server authorizes each call. */

export const NODE_API_GROUP = 'nodes.kobe.kunobi.ninja'
const root = `/apis/${NODE_API_GROUP}/v1`

export const NODE_API = {
  root,
  /** `NODE/exec` runs `ctr images`. A POST to `NODE/VERB` switches a worker, and returns its `Power`. */
  machines: `${root}/kobemachines`,
  /** Fails unless every worker runs. */
  health: `${root}/workers-running`,
  /** Returns the `ProgramLog` of each program. */
  logs: `${root}/logs`,
  /** Returns the final `SimulationReport`. */
  report: `${root}/report`,
  /** A POST of a `DrillRequest` to `ID` starts a drill. Each GET keeps it going, and a DELETE returns its `DrillRecord`. */
  drills: `${root}/drills`,
} as const

/** Marks the nodes that this API knows. Its value is `control` or `worker`. */
export const MACHINE_LABEL = `${NODE_API_GROUP}/machine`

export const POWER_VERBS = ['stop', 'start', 'restart'] as const
export type PowerVerb = (typeof POWER_VERBS)[number]

export interface Power {
  /** Undefined while the worker is off. */
  readonly bootId: string | undefined
}

export type ProgramLog = Readonly<Record<'node' | 'program' | 'text', string>>

export interface DrillRequest {
  /** Each URL with the cluster IP of its Service. */
  readonly targets: readonly Readonly<Record<'url' | 'address', string>>[]
  readonly headers: Readonly<Record<string, string>>
  readonly endpointDelayMs: number
}

/** Failed requests that followed each other closely. Times are milliseconds since the drill began. */
export interface Outage {
  /** When the first and the last of the requests were sent. */
  readonly fromMs: number
  toMs: number
  /** When the first of them had failed. Clusters of earlier releases leave it out. */
  seenAtMs?: number
  failed: number
  readonly errors: string[]
}

export interface Calls {
  readonly url: string
  requests: number
  /** The longest time in which no request was sent. */
  longestPauseMs: number
  readonly outages: Outage[]
}

/** When a pod could serve its Services. */
export interface PodTimes {
  readonly namespace: string | undefined
  readonly labels: Readonly<Record<string, string>> | undefined
  readyAtMs?: number
  evictedAtMs?: number
}

export interface DrillRecord {
  /** Clusters of earlier releases leave it out. */
  readonly pods?: readonly PodTimes[]
  readonly calls: readonly Calls[]
  /** `pod` is `namespace/name`. Without it, the node's power was cut. */
  readonly events: { readonly atMs: number; readonly node: string; readonly pod?: string }[]
}

/** The first line of a log whose beginning is missing says this, in brackets. */
export const LOG_CUT = 'earlier lines are left out'
