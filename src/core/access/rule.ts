/** Selects a caller's AccessPolicy rule and evaluates its grants. Access is denied by default. */
import { parseDuration } from '../../api/duration.ts'
import type { AccessPolicy, AccessRule, ClusterVerb } from '../../api/v1alpha1/access-policy.ts'

export type Match = NonNullable<AccessRule['match']>

/** The first rule that matches; one without `match` matches everybody. */
export const firstRule = ({ spec }: AccessPolicy, holds: (match: Match) => boolean): AccessRule | undefined =>
  spec.rules.find(({ match }) => match === undefined || holds(match))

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
