/** Selects a caller's AccessPolicy rule and evaluates its grants. Access is denied by default. */

import { parseDuration } from '../../api/duration.ts'
import type { AccessPolicy, AccessRule, ClusterVerb } from '../../api/v1alpha1/access-policy.ts'
import type { RequesterClaim } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { runsContainers } from '../../api/v1alpha1/runs-containers.ts'
import { memoize } from '../../base/memoize.ts'
import { isOpenRule } from './public-issuers.ts'

/** Returns a rule's conditions. Each condition is a list of accepted claims, and a requester must have one claim from every list. */
export function conditionsOf({ match }: AccessRule): RequesterClaim[][] {
  if (match === undefined) return []
  const { claim, value, claims = {} } = match
  const conditions = Object.entries(claims).map(([claim, values]) => values.map((value) => ({ claim, value })))
  if (claim !== undefined && value !== undefined) conditions.push([{ claim, value }])
  // An outdated CRD may have pruned every field of `match`. Such a rule gets a condition that nobody can meet, so that
  // it does not admit everybody.
  return conditions.length > 0 ? conditions : [[]]
}

/**
 * Returns the policy's first rule that matches the requester. A rule without `match` matches everybody. A rule that any
 * user of a public issuer could match applies only if the requester also matches a rule that names its owner. It is not
 * simply skipped, because it may be there to keep some jobs, such as pull requests, from a later and wider rule.
 */
export function firstRule(policy: AccessPolicy, holds: (claim: RequesterClaim) => boolean): AccessRule | undefined {
  const matches = (rule: AccessRule) => conditionsOf(rule).every((accepted) => accepted.some(holds))
  const { rules } = policy.spec
  return rules.some((rule) => !isOpenRule(policy, rule) && matches(rule)) ? rules.find(matches) : undefined
}

/** The maximum lease lifetime under a rule whose `maxTtl` cannot be parsed. */
const FALLBACK_MAX_TTL_MS = 3_600_000

/** Returns the maximum lifetime of a lease under this rule, including extensions. */
export const maxTtlMs = (rule: AccessRule): number => parseDuration(rule.maxTtl) ?? FALLBACK_MAX_TTL_MS

/** The name of the AccessPolicy for the user who started `kobe up`. */
export const LOCAL_ADMIN = 'local-admin'

/** Reports whether leasing from the pool gives the holder root access to the machine that Kobe runs on. */
export type GivesRoot = (pool: string) => boolean

export const rootPoolsIn =
  (
    pools: { get(namespace: string | undefined, name: string): ClusterPool | undefined },
    namespace: string | undefined,
  ): GivesRoot =>
  (name) =>
    runsContainers(pools.get(namespace, name)?.spec.backend)

export interface AppliedRule extends AccessRule {
  /** Reports whether the rule must list a pool by its exact name. Wildcards do not cover pools that give root access. */
  readonly mustName?: GivesRoot
}

const withMustName = memoize((mustName: GivesRoot) =>
  memoize((rule: AccessRule): AppliedRule => ({ ...rule, mustName })),
)

/** Returns the same object until the rule changes, so that an open stream can tell that its caller's rule has not changed. */
export const applyRule = (rule: AccessRule, policyName: string, givesRoot: GivesRoot | undefined): AppliedRule =>
  policyName === LOCAL_ADMIN || givesRoot === undefined ? rule : withMustName(givesRoot)(rule)

export const mayUsePool = ({ pools, mustName }: AppliedRule, pool: string): boolean =>
  pools.includes(pool) || (pools.some((pattern) => fitsPattern(pattern, pool)) && !mustName?.(pool))

/** Reports whether any entry of the rule's `clusters` allows the verb on the cluster. No verb implies another. */
export const mayOnCluster = ({ clusters = [] }: AccessRule, verb: ClusterVerb, cluster: string): boolean =>
  clusters.some(({ names, verbs }) => verbs.includes(verb) && names.some((pattern) => fitsPattern(pattern, cluster)))

/** Reports whether the rule allows registering and rolling out every cluster. Such a caller is trusted with the operator's own access. */
export const isAdministrator = (rule: AccessRule): boolean =>
  mayOnCluster(rule, 'create', '*') && mayOnCluster(rule, 'rollout', '*')

/** Reports whether a name matches a pattern, which is `*`, `prefix*` or an exact name. */
const fitsPattern = (pattern: string, name: string): boolean =>
  pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern
