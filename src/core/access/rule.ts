/** Selects a caller's AccessPolicy rule and evaluates its grants. Access is denied by default. */
import { parseDuration } from '../../api/duration.ts'
import type { AccessPolicy, AccessRule, ClusterVerb } from '../../api/v1alpha1/access-policy.ts'
import type { RequesterClaim } from '../../api/v1alpha1/cluster-lease.ts'

/** What a rule asks of a requester, who must hold one claim of each list. */
export function conditionsOf({ match }: AccessRule): RequesterClaim[][] {
  if (match === undefined) return []
  const { claim, value, claims = {} } = match
  const conditions = Object.entries(claims).map(([claim, values]) => values.map((value) => ({ claim, value })))
  if (claim !== undefined && value !== undefined) conditions.push([{ claim, value }])
  // A match that has lost its fields to an older CRD admits nobody.
  return conditions.length > 0 ? conditions : [[]]
}

/** The first rule that matches; one without `match` matches everybody. */
export const firstRule = ({ spec }: AccessPolicy, holds: (claim: RequesterClaim) => boolean): AccessRule | undefined =>
  spec.rules.find((rule) => conditionsOf(rule).every((accepted) => accepted.some(holds)))

/** What a rule without a readable `maxTtl` grants. */
const FALLBACK_MAX_TTL_MS = 3_600_000

/** Longest life of a lease, extensions included. */
export const maxTtlMs = (rule: AccessRule): number => parseDuration(rule.maxTtl) ?? FALLBACK_MAX_TTL_MS

export const mayUsePool = (rule: AccessRule, pool: string): boolean =>
  rule.pools.some((pattern) => fitsPattern(pattern, pool))

/** The grants of several entries add up. No verb implies another. */
export const mayOnCluster = ({ clusters = [] }: AccessRule, verb: ClusterVerb, cluster: string): boolean =>
  clusters.some(({ names, verbs }) => verbs.includes(verb) && names.some((pattern) => fitsPattern(pattern, cluster)))

/** Whoever may register and roll every cluster is trusted with the operator's own access. */
export const isAdministrator = (rule: AccessRule): boolean =>
  mayOnCluster(rule, 'create', '*') && mayOnCluster(rule, 'rollout', '*')

/** Patterns of names in rules are `*`, `prefix*` or a name. */
const fitsPattern = (pattern: string, name: string): boolean =>
  pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern
