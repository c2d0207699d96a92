/**
 * Works out what the current AccessPolicy grants an existing lease. The lease controller checks this before it binds
 * one. The requester's credential is not available then, so the rule is found from the lease's immutable
 * `spec.requester`:
 * - If the policy exists, its first rule that matches the recorded claims applies. A lease without recorded claims,
 *   such as one created with kubectl, is matched by the value in `requester.type`.
 * - If the policy does not exist, a lease that was created through the HTTP API is refused.
 * - Any other lease without a policy is unlimited, because the host cluster's RBAC has already allowed its creation.
 */
import type { AccessPolicy, AccessRule } from '../../api/v1alpha1/access-policy.ts'
import type { ClusterLease, Requester, RequesterClaim } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { splitType } from './owner.ts'
import { applyRule, firstRule, type GivesRoot, maxTtlMs, mayUsePool } from './rule.ts'
import { longestLifeMs } from './ttl.ts'

/** How long a lease may live. */
export interface LeasePolicy {
  /** The maximum lifetime of a lease in milliseconds, extensions included. Unlimited if absent. */
  readonly maxTtlMs?: number
  /** The number of times that a lease may be extended. The default is 2. */
  readonly maxExtensions: number
}

export type LeaseGrant =
  | { readonly kind: 'granted'; readonly policy: LeasePolicy; readonly maxConcurrentLeases: number }
  /** `message` is a clause that explains the refusal. */
  | { readonly kind: 'refused'; readonly message: string }
  | { readonly kind: 'unlimited' }

export type PolicyFinder = (name: string) => AccessPolicy | undefined

export function leaseGrant(lease: ClusterLease, findPolicy: PolicyFinder, givesRoot?: GivesRoot): LeaseGrant {
  const { requester, poolRef } = lease.spec
  const { policyName } = splitType(requester.type)
  const policy = findPolicy(policyName)
  if (policy === undefined) {
    return isFromHttp(lease) ? refuse(`AccessPolicy ${policyName} of the requester is gone`) : { kind: 'unlimited' }
  }
  const rule = firstRule(policy, matcherOf(requester))
  if (rule === undefined) return refuse(`AccessPolicy ${policyName} has no rule for the requester`)
  if (mayUsePool(applyRule(rule, policyName, givesRoot), poolRef)) return grantOf(rule)
  return refuse(`AccessPolicy ${policyName} does not grant pool ${poolRef} to the requester`)
}

const refuse = (message: string): LeaseGrant => ({ kind: 'refused', message })

/** Returns the limits of a rule, shortened by the `maxTtl` of the lease's pool if that is given. */
export const leasePolicyOf = (rule: AccessRule, pool?: ClusterPool): LeasePolicy =>
  omitUndefined({ maxTtlMs: longestLifeMs(pool, maxTtlMs(rule)), maxExtensions: rule.maxExtensions })

const grantOf = (rule: AccessRule): LeaseGrant => ({
  kind: 'granted',
  policy: leasePolicyOf(rule),
  maxConcurrentLeases: rule.maxConcurrentLeases,
})

function matcherOf({ type, claims }: Requester): (match: RequesterClaim) => boolean {
  const { value } = splitType(type)
  if (claims === undefined) return (match) => match.value === value
  return (match) => claims.some((one) => one.claim === match.claim && one.value === match.value)
}

/**
 * Reports whether the lease was created through the HTTP API. The annotation alone is not enough: anyone who can edit
 * leases can remove it, whereas the claims in the spec are immutable.
 */
export const isFromHttp = ({ metadata, spec }: ClusterLease): boolean =>
  spec.requester.claims !== undefined || metadata.annotations?.[Annotation.admission] !== undefined
