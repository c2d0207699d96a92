/**
 * What an AccessPolicy grants a lease today. HTTP asks before it extends one, the controller before it binds one and when it
 * counts. No credential is at hand then, so the rule is found by what `spec.requester` says, which never changes:
 *   the policy is there  -> its first rule that matches the recorded claims
 *                           (leases from before claims were recorded, and those made with kubectl: the value in `type`)
 *   it is gone           -> nothing, for a lease of the HTTP API
 *   there never was one  -> no limits: whoever may create leases on the host API may have them, by its RBAC
 */
import type { AccessPolicy, AccessRule } from '../../api/v1alpha1/access-policy.ts'
import type { ClusterLease, Requester, RequesterClaim } from '../../api/v1alpha1/cluster-lease.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import { splitType } from './owner.ts'
import { applyRule, firstRule, type GivesRoot, maxTtlMs, mayUsePool } from './rule.ts'

/** How long a lease may live. */
export interface LeasePolicy {
  /** The maximum lifetime of a lease in milliseconds, extensions included. Unlimited if absent. */
  readonly maxTtlMs?: number
  /** How many times a lease may be extended. Default 2. */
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

const grantOf = (rule: AccessRule): LeaseGrant => ({
  kind: 'granted',
  policy: { maxTtlMs: maxTtlMs(rule), maxExtensions: rule.maxExtensions },
  maxConcurrentLeases: rule.maxConcurrentLeases,
})

function matcherOf({ type, claims }: Requester): (match: RequesterClaim) => boolean {
  const { value } = splitType(type)
  if (claims === undefined) return (match) => match.value === value
  return (match) => claims.some((one) => one.claim === match.claim && one.value === match.value)
}

/** Anyone who can edit leases can remove the annotation, but not the claims. */
const isFromHttp = ({ metadata, spec }: ClusterLease): boolean =>
  spec.requester.claims !== undefined || metadata.annotations?.[Annotation.admission] !== undefined
