/** Configures a small world of one pool's leases: the requests, the possible disturbances, and how often they may occur. */
import type { PrunedField } from '../pools/pruning.ts'
export type Person = 'ann' | 'bob'

/** One lease request by one person. */
export interface Ask {
  readonly by: Person
  /** The idempotency key. Requests with the same key are retries of one request. */
  readonly key?: string
  /** The lease is created with kubectl, bypassing the HTTP API. */
  readonly direct?: boolean
  /** The lease starts with a recorded intent for the first member, as a verified cleanup or an earlier release leaves it. */
  readonly hasIntent?: boolean
  /** The lease ends after two ticks without use or heartbeat. */
  readonly idles?: boolean
  readonly priority?: number
}

export interface Budget {
  readonly pauses: number
  readonly crashes: number
  readonly lostAnswers: number
  readonly lags: number
  readonly releases: number
  readonly extensions: number
  readonly heartbeats: number
  /** Uses of leased clusters through the proxy. */
  readonly uses: number
  readonly deletes: number
  /** Statuses of members that are changed by hand. */
  readonly hands: number
  /** CRDs that are replaced by older ones. */
  readonly downgrades: number
  /** Ticks that may pass while work is still in progress. */
  readonly slow: number
}

export type LagKind = 'clusterleases' | 'clusterinstances' | 'secrets' | 'configmaps'

export interface WorldConfig {
  readonly name: string
  /** Members the pool keeps. */
  readonly members: number
  /** The number of operators that act at once, 1 by default. It is 2 when a former leader has not noticed that it lost the lead. */
  readonly operators?: 1 | 2
  /** Sent in this order, at any time. */
  readonly asks: readonly Ask[]
  /** `maxConcurrentLeases` of each person's policy. Default 9. */
  readonly caps?: Partial<Record<Person, number>>
  /** The pool's `maxLeasedPerTeam`. With it, both people are one team. */
  readonly teamLimit?: number
  /** `maxExtensions` of the policies. Default 1. */
  readonly maxExtensions?: number
  readonly budget: Partial<Budget>
  /** An older CRD lacks one of these status fields. */
  readonly pruned?: readonly PrunedField[]
  /** Leases expire after two ticks. By default they never expire. */
  readonly expires?: boolean
  /** A lease that is still waiting after two ticks times out. */
  readonly queueTimeout?: boolean
  /** Kinds whose watch may lag. Default: leases and instances. */
  readonly lagging?: readonly LagKind[]
  /** The processes that may pause, crash or lose responses between their writes. Defaults to both. */
  readonly faulty?: readonly ('operator' | 'replica')[]
  /** `hands` sets bound leases back to Pending instead of changing members. */
  readonly resetsLeases?: boolean
  /** What may be deleted by hand. Default: both. */
  readonly deletes?: readonly ('lease' | 'member')[]
}
