/**
 * Checks what a caller may do with managed clusters. Whatever the caller's rule does not grant is denied. A cluster
 * that the caller may not view appears not to exist, and every verb except `create` also requires `view`.
 */
import type { ClusterVerb } from '../../api/v1alpha1/access-policy.ts'
import type { OperationType } from '../../api/v1alpha1/node-phases.ts'
import type { Principal } from '../../core/access/principal.ts'
import { type Authority, type DecidedField, hasAuthority } from '../../core/access/registration.ts'
import { mayOnCluster } from '../../core/access/rule.ts'
import { ApiError } from '../errors.ts'

/**
 * Checks that the caller has all of `verbs` on a cluster. Call it only for a cluster that the caller may view, because
 * the error reveals that the cluster exists.
 * @throws ApiError `cluster_forbidden`, which names the missing verbs.
 */
export function requireVerbs({ rule }: Principal, cluster: string, ...verbs: readonly ClusterVerb[]): void {
  const missing = verbs.filter((verb) => !mayOnCluster(rule, verb, cluster))
  if (missing.length === 0) return
  const asked = missing.map((verb) => `\`${verb}\``).join(' and ')
  const detail = `Your AccessPolicy does not grant ${asked} on cluster ${cluster}: ask for a rule with it under \`clusters\``
  throw new ApiError('cluster_forbidden', { detail, field: 'authorization' })
}

const GRANTS: Readonly<Record<Authority, string>> = {
  create: '`create` on this cluster',
  operate: '`rollout` and `set` on this cluster',
  administrator: '`create` and `rollout` on all clusters (`*`)',
}
const MAX_NAMED = 5

/**
 * Checks that the caller may set the given fields when registering a cluster.
 * @throws ApiError `cluster_forbidden`, which names the refused fields and the permissions that they need.
 */
export function requireAuthority({ rule }: Principal, cluster: string, fields: readonly DecidedField[]): void {
  const refused = fields.filter(({ needs }) => !hasAuthority(rule, needs, cluster))
  const [first] = refused
  if (first === undefined) return
  const reasons = refused
    .slice(0, MAX_NAMED)
    .map(({ field, because, needs }) => `${field} ${because}, so it needs ${GRANTS[needs]}`)
  const detail = `${reasons.join('; ')}. Upload your own kubeconfig and do without the rest, or ask an administrator to register the cluster`
  throw new ApiError('cluster_forbidden', { detail, field: first.field })
}

const VERBS: Readonly<Record<OperationType, ClusterVerb>> = {
  Rollout: 'rollout',
  Upgrade: 'rollout',
  Scale: 'rollout',
  Start: 'power',
  Stop: 'power',
  Destroy: 'destroy',
}

/**
 * Returns the verbs that a caller needs to start or cancel an operation. They include `set` for a Scale or an Upgrade,
 * and if `withSettings` is true.
 */
export const verbsFor = (type: OperationType, withSettings = false): ClusterVerb[] =>
  withSettings || type === 'Scale' || type === 'Upgrade' ? [VERBS[type], 'set'] : [VERBS[type]]
