/** Derives the principal (the caller's identity and rule) from a verified credential and its AccessPolicy. */

import type { AccessPolicy, AccessPolicySpec, AccessRule } from '../../api/v1alpha1/access-policy.ts'
import { MAX_CLAIM_LENGTH, MAX_CLAIMS, type Requester, type RequesterClaim } from '../../api/v1alpha1/cluster-lease.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { isSingle, lackedByIdentity, renderIdentity, valueAt } from './identity.ts'
import { isOpenRule } from './public-issuers.ts'
import { type AppliedRule, applyRule, conditionsOf, firstRule, type GivesRoot } from './rule.ts'

export type AuthMethod = keyof AccessPolicySpec['auth']

/** A verified credential, and the policy that accepts it. */
export interface VerifiedCredential {
  readonly policy: AccessPolicy
  readonly method: AuthMethod
  /** The credential's claims, against which the policy's rules are matched. */
  readonly claims: Readonly<Record<string, unknown>>
}

export interface Principal extends Readonly<Requester> {
  readonly policyName: string
  readonly rule: AppliedRule
}

/** The authentication methods with which many people share one policy. Only the claims in the identity template tell these people apart. */
export const MANY_HOLDERS: ReadonlySet<AuthMethod> = new Set(['oidc', 'ssh'])

/**
 * Returns the principal for a credential, or undefined if no rule matches. For a method in `MANY_HOLDERS`, it also
 * returns undefined if the credential lacks a claim that the identity or the team is built from.
 */
export function principalOf(
  { policy, method, claims }: VerifiedCredential,
  givesRoot?: GivesRoot,
): Principal | undefined {
  const holds = ({ claim, value }: RequesterClaim) => valuesOf(claims, claim).includes(value)
  const rule = firstRule(policy, holds)
  const template = policy.spec.identity
  if (rule === undefined || (MANY_HOLDERS.has(method) && lackedBy(policy, rule, claims).length > 0)) return undefined
  const policyName = policy.metadata.name
  const type = rule.match?.value === undefined ? policyName : `${policyName}:${rule.match.value}`
  const decisive = conditionsOf(rule).flatMap((accepted) => accepted.find(holds) ?? [])
  const asked = [...decisive, ...policy.spec.rules.flatMap(conditionsOf).flat()]
  return omitUndefined({
    policyName,
    rule: applyRule(rule, policyName, givesRoot),
    type,
    identity: renderIdentity(template, claims),
    team: renderIdentity(rule.team ?? '', claims) || undefined,
    claims: claimsToKeep(asked, claims),
  })
}

/** Returns the claims that the policy's identity or the rule's team is built from, and that the credential lacks. */
const lackedBy = (
  { spec }: AccessPolicy,
  rule: AccessRule | undefined,
  claims: VerifiedCredential['claims'],
): string[] => [...lackedByIdentity(spec.identity, claims), ...lackedByIdentity(rule?.team ?? '', claims)]

const MAX_VALUES_LENGTH = 80

/**
 * Explains why `principalOf` refused a credential, using the rule with the fewest unmet conditions. The caller may see
 * the text, so it contains only claim names and the caller's own values, never the values that a rule accepts.
 */
export function whyNoPrincipal({ policy, claims }: VerifiedCredential): string {
  const holds = ({ claim, value }: RequesterClaim) => valuesOf(claims, claim).includes(value)
  const closed = policy.spec.rules.filter((rule) => !isOpenRule(policy, rule))
  if (closed.length === 0 && policy.spec.rules.length > 0)
    return 'anybody can get a token of this issuer, and no rule matches on a claim that says whose token it is'
  const [unmet = []] = closed
    .map((rule) => conditionsOf(rule).filter((accepted) => !accepted.some(holds)))
    .sort((left, right) => left.length - right.length)
  const names = new Set([
    ...unmet.flat().map(({ claim }) => claim),
    ...lackedBy(policy, firstRule(policy, holds), claims),
  ])
  return [...names].map((name) => describeClaim(claims, name)).join('; ') || 'the policy grants nothing'
}

function describeClaim(claims: VerifiedCredential['claims'], name: string): string {
  if (name === 'email' && String(claims['email_verified']) === 'false') return 'the claim `email` is not verified'
  const value = valueAt(claims, name)
  if (value === undefined) return `the claim \`${name}\` is missing`
  return `the claim \`${name}\` is ${JSON.stringify(value).slice(0, MAX_VALUES_LENGTH)}, which is not accepted`
}

/** Returns the `spec.requester` of the principal's leases. `leaseGrant` uses it to find the rule again. */
export const requesterOf = ({ type, identity, team, claims = [] }: Principal): Requester =>
  omitUndefined({ type, identity, team, claims })

/** Returns a claim's values as strings. A claim may be a single value or a list, such as `groups`. */
function valuesOf(claims: VerifiedCredential['claims'], claim: string): string[] {
  const value = valueAt(claims, claim)
  return (Array.isArray(value) ? value : [value]).filter(isSingle).map(String)
}

/**
 * Returns the caller's values of the claims that the rules refer to, for recording on a lease. Values that match a rule
 * come first, in the order of `asked`, so that they survive the cut at `MAX_CLAIMS`.
 */
function claimsToKeep(asked: readonly RequesterClaim[], claims: VerifiedCredential['claims']): RequesterClaim[] {
  const held = [...new Set(asked.map(({ claim }) => claim))].flatMap((claim) =>
    valuesOf(claims, claim).map((value) => ({ claim, value })),
  )
  const place = (one: RequesterClaim): number => {
    const index = asked.findIndex(({ claim, value }) => claim === one.claim && value === one.value)
    return index === -1 ? asked.length : index
  }
  return held
    .filter(({ claim, value }) => claim.length <= MAX_CLAIM_LENGTH && value.length <= MAX_CLAIM_LENGTH)
    .sort((left, right) => place(left) - place(right))
    .slice(0, MAX_CLAIMS)
}
