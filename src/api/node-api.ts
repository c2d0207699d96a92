/** The aggregated API that Kobe serves inside a member with containers. The member's API server authorizes each call. */

export const NODE_API_GROUP = 'nodes.kobe.kunobi.ninja'
const root = `/apis/${NODE_API_GROUP}/v1`

export const NODE_API = {
  root,
  /**
   * The path of the member's nodes. Below it, `NODE/exec` runs `ctr images` on a node. A POST to `NODE/VERB` stops,
   * starts or restarts a worker, and returns its `Power`.
   */
  machines: `${root}/kobemachines`,
  /** A GET of this path fails unless every worker node is running. */
  health: `${root}/workers-running`,
  /** A GET of this path returns a `ProgramLog` for each program in the member. */
  logs: `${root}/logs`,
  /** A GET of this path returns an `IsolatedPod` for each pod that an enforced NetworkPolicy affects or has affected. */
  isolatedPods: `${root}/isolated-pods`,
  /** A GET of this path returns the final `SimulationReport`. */
  report: `${root}/report`,
  /**
   * The path of drills, which call an application and count the failed requests while workers restart. A POST of a
   * `DrillRequest` to `drills/ID` starts a drill. Each GET keeps the drill running, and a DELETE ends it and returns
   * its `DrillRecord`.
   */
  drills: `${root}/drills`,
} as const

/** The label on the Nodes that `NODE_API` manages. Its value is `control` or `worker`. */
export const MACHINE_LABEL = `${NODE_API_GROUP}/machine`

export const POWER_VERBS = ['stop', 'start', 'restart'] as const
export type PowerVerb = (typeof POWER_VERBS)[number]

export interface Power {
  /** The worker's current boot ID, or undefined while the worker is powered off. */
  readonly bootId: string | undefined
}

export type ProgramLog = Readonly<Record<'node' | 'program' | 'text', string>>

/** The numbers of packets that NetworkPolicies have dropped: those to a pod, its DNS queries, and its other packets. */
export type Dropped = Readonly<Record<'ingress' | 'dns' | 'egress', number>>

/** The connections of a pod to or from one peer and port, whose first packets were dropped. */
export interface DroppedFlow {
  readonly kind: keyof Dropped
  /** A pod as `namespace/name`, or else an address. */
  readonly peer: string
  /** The port that was called, after a Service's port has been translated, such as `8080` or `53/UDP`. */
  readonly port: string
  /** The time of the last packet, in epoch seconds. */
  readonly at: number
  /** The policies that isolated the pod in that direction at that time. Those that come closest to allowing it are first. */
  readonly policies: readonly string[]
}

export interface IsolatedPod {
  /** The pod and its policies are named as `namespace/name`. */
  readonly pod: string
  /** The policies that could have dropped its packets. If none was dropped, all that affect it. */
  readonly policies: readonly string[]
  readonly dropped: Dropped
  /** The last flows, the latest first. They are absent if the kernel cannot record them. */
  readonly flows?: readonly DroppedFlow[]
}

export interface DrillRequest {
  /** The URLs to call, each with the cluster IP of its Service. */
  readonly targets: readonly Readonly<Record<'url' | 'address', string>>[]
  readonly headers: Readonly<Record<string, string>>
  readonly endpointDelayMs: number
}

/** The loopback port on which a member with containers serves Kobe's aggregated APIs, such as `NODE_API`. */
export const OWN_APIS_PORT = 10270

/** A series of failed requests that followed each other closely. Times are in milliseconds since the drill began. */
export interface Outage {
  /** `fromMs` and `toMs` are the times at which the first and the last failed request were sent. */
  readonly fromMs: number
  toMs: number
  /** The time at which the first failure was observed. */
  seenAtMs: number
  failed: number
  readonly errors: string[]
}

export interface Calls {
  readonly url: string
  requests: number
  /** The longest interval in which the drill sent no request to this URL. */
  longestPauseMs: number
  readonly outages: Outage[]
}

/** The times between which a pod could serve its Services: from becoming Ready until its eviction. */
export interface PodTimes {
  readonly namespace: string | undefined
  readonly labels: Readonly<Record<string, string>> | undefined
  readyAtMs?: number
  evictedAtMs?: number
}

export interface DrillRecord {
  /** The times at which pods became Ready and were evicted. */
  readonly pods: readonly PodTimes[]
  readonly calls: readonly Calls[]
  /**
   * The evictions and power cuts during the drill. An eviction has `pod`, as `namespace/name`. An event without `pod`
   * means that the node's power was cut.
   */
  readonly events: { readonly atMs: number; readonly node: string; readonly pod?: string }[]
}

/** The notice that is put in brackets on the first line of a log whose beginning was cut off. */
export const LOG_CUT = 'earlier lines are left out'
