/**
 * Decides what a caller may do with a lease that exists. Every route, list and view of leases asks here.
 *
 * The decision uses the rule that the caller's credential matches now, and never the claims that the lease has stored.
 * Callers who share an identity can match different rules, and a rule can change while a lease lasts.
 */
import type { LeaseVerb } from '../../api/v1alpha1/access-policy.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { ownerKey, ownerOf, teamKey, teamOf } from './owner.ts'
import type { Principal } from './principal.ts'
import { mayUsePool } from './rule.ts'

/** The facts about a lease that decide who may use it. A diagnostics bundle has them too, after its lease is deleted. */
export interface LeaseFacts {
  /** The `ownerKey` of the lease's requester. */
  readonly owner: string
  /** The `teamKey` of the lease's requester. A diagnostics bundle has none. */
  readonly team?: string
  readonly pool: string
  /** Whether the holder has kept the cluster for inspection. */
  readonly isKept: boolean
}

export const leaseFacts = (lease: ClusterLease): LeaseFacts => ({
  owner: ownerOf(lease),
  team: teamOf(lease),
  pool: lease.spec.poolRef,
  isKept: lease.status?.keptAt !== undefined,
})

interface Right {
  /** The verbs under `leases` that give this right on somebody else's lease. Without them, only the holder has it. */
  readonly verbs?: readonly LeaseVerb[]
  /** The verbs that give this right once the holder has kept the cluster. Nobody else can enter the cluster of a running job. */
  readonly verbsIfKept?: readonly LeaseVerb[]
  /** Whether the holder's identity is enough, even if its rule does not cover the pool. */
  readonly byIdentity?: true
}

const RIGHTS = {
  /** A lease counts against the quota of its identity, so whoever has that identity must be able to find it. */
  list: { verbs: ['view'], byIdentity: true },
  /** A kubeconfig that was handed out works until its lease ends, so its job must be able to hold off the idle timeout. */
  heartbeat: { byIdentity: true },
  state: { verbs: ['view'], verbsIfKept: ['inspect'] },
  kubeconfig: { verbsIfKept: ['inspect'] },
  diagnostics: { verbs: ['inspect'] },
  extend: { verbs: ['view', 'extend'] },
  release: { verbs: ['view', 'release'] },
  /** Whoever may destroy the cluster may also lock out its token. The new token is only given with `kubeconfig`. */
  replaceToken: { verbs: ['view', 'release'] },
  /** Metadata is free text, and may contain secrets. */
  metadata: {},
  keep: {},
  stopWaiting: {},
  fork: {},
  receipt: {},
} as const satisfies Record<string, Right>

export type LeaseRight = keyof typeof RIGHTS

export type RightRefusal =
  /** The caller may not learn that the lease exists. */
  | { readonly kind: 'hidden' }
  /** The caller has the holder's identity, but its rule does not cover the lease's pool. */
  | { readonly kind: 'poolNotCovered' }
  | { readonly kind: 'verbMissing'; readonly verb: LeaseVerb }
  | { readonly kind: 'holderOnly' }

/** Returns why the caller lacks a right on a lease, or undefined if the caller has it. */
export function refusalOf(principal: Principal, right: LeaseRight, lease: LeaseFacts): RightRefusal | undefined {
  const { byIdentity }: Right = RIGHTS[right]
  const isCovered = mayUsePool(principal.rule, lease.pool)
  if (lease.owner === ownerKey(principal)) return isCovered || byIdentity ? undefined : { kind: 'poolNotCovered' }
  const held = isCovered ? verbsOn(principal, lease) : []
  const isGranted = (asked: LeaseRight) =>
    grantsOf(asked, lease).some((verbs) => verbs.every((verb) => held.includes(verb)))
  if (isGranted(right)) return undefined
  // A caller who can see the lease is told what is missing, because "not found" would read as "it has ended".
  if (!isGranted('state')) return { kind: 'hidden' }
  const verb = grantsOf(right, lease)[0]?.find((needed) => !held.includes(needed))
  return verb === undefined ? { kind: 'holderOnly' } : { kind: 'verbMissing', verb }
}

function verbsOn(principal: Principal, { team }: LeaseFacts): readonly LeaseVerb[] {
  const { leases = [], teamLeases } = principal.rule
  return teamLeases !== undefined && team === teamKey(principal) ? [...leases, ...teamLeases] : leases
}

/** Returns the sets of verbs of which each gives the right on somebody else's lease. */
function grantsOf(right: LeaseRight, { isKept }: LeaseFacts): (readonly LeaseVerb[])[] {
  const { verbs, verbsIfKept }: Right = RIGHTS[right]
  return [verbs, isKept ? verbsIfKept : undefined].filter((grant) => grant !== undefined)
}

export const hasRight = (principal: Principal, right: LeaseRight, lease: ClusterLease): boolean =>
  refusalOf(principal, right, leaseFacts(lease)) === undefined

/** Reports whether the caller has the identity that requested the lease. This alone gives no right: ask `hasRight`. */
export const isOwn = (lease: ClusterLease, principal: Principal): boolean => ownerOf(lease) === ownerKey(principal)
