/**
 * Authorization for managed clusters; denies by default. A cluster the principal cannot view appears not to exist, and every
 * verb except `create` also requires `view`.
 */
import type { ClusterVerb } from '../../api/v1alpha1/access-policy.ts'
import type { OperationType } from '../../api/v1alpha1/node-phases.ts'
import type { Principal } from '../../core/access/principal.ts'
import { type Authority, type DecidedField, hasAuthority } from '../../core/access/registration.ts'
import { mayOnCluster } from '../../core/access/rule.ts'
import { ApiError } from '../errors.ts'

/** For a cluster that the principal may view. @throws ApiError `cluster_forbidden`, naming the verb */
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

/** @throws ApiError `cluster_forbidden`, naming the fields of a registration that the principal may not set */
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

/** The verbs required to start or cancel an operation. `rollout` alone may not change what the nodes are. */
export const verbsFor = (type: OperationType, withSettings = false): ClusterVerb[] =>
  withSettings || type === 'Scale' || type === 'Upgrade' ? [VERBS[type], 'set'] : [VERBS[type]]
