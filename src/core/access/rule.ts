/** Selects a caller's AccessPolicy rule and evaluates its grants. Access is denied by default. */

import { parseDuration } from '../../api/duration.ts'
import type { AccessPolicy, AccessRule, ClusterVerb } from '../../api/v1alpha1/access-policy.ts'
import type { RequesterClaim } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { runsContainers } from '../../api/v1alpha1/runs-containers.ts'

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

/** The policy of whoever has started `kobe up`. */
export const LOCAL_ADMIN = 'local-admin'

/** Tells whether a lease of the pool is root on Kobe's own machine. */
export type GivesRoot = (pool: string) => boolean

export const rootPoolsIn =
  (
    pools: { get(namespace: string | undefined, name: string): ClusterPool | undefined },
    namespace: string | undefined,
  ): GivesRoot =>
  (name) =>
    runsContainers(pools.get(namespace, name)?.spec.backend)

export interface AppliedRule extends AccessRule {
  /** The pools that the rule's wildcards do not cover. */
  readonly mustName?: GivesRoot
}

export const applyRule = (rule: AccessRule, policyName: string, givesRoot: GivesRoot | undefined): AppliedRule =>
  policyName === LOCAL_ADMIN || givesRoot === undefined ? rule : { ...rule, mustName: givesRoot }

export const mayUsePool = ({ pools, mustName }: AppliedRule, pool: string): boolean =>
  pools.includes(pool) || (pools.some((pattern) => fitsPattern(pattern, pool)) && !mustName?.(pool))

/** The grants of several entries add up. No verb implies another. */
export const mayOnCluster = ({ clusters = [] }: AccessRule, verb: ClusterVerb, cluster: string): boolean =>
  clusters.some(({ names, verbs }) => verbs.includes(verb) && names.some((pattern) => fitsPattern(pattern, cluster)))

/** Whoever may register and roll every cluster is trusted with the operator's own access. */
export const isAdministrator = (rule: AccessRule): boolean =>
  mayOnCluster(rule, 'create', '*') && mayOnCluster(rule, 'rollout', '*')

/** Patterns of names in rules are `*`, `prefix*` or a name. */
const fitsPattern = (pattern: string, name: string): boolean =>
  pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern
