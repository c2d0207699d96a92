/**
 * Authorization for managed clusters; denies by default. A cluster the principal cannot view appears not to exist, and every
 * verb except `create` also requires `view`.
 */
import type { ClusterVerb } from '../../api/v1alpha1/access-policy.ts'
import type { OperationType } from '../../api/v1alpha1/node-phases.ts'
import type { Principal } from '../../core/access/principal.ts'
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

/**
 * The caller chooses the name of a new cluster, so a grant on some names must not reach real machines through the operator's own
 * credentials or network position. @throws ApiError `cluster_forbidden`
 */
export function requireProviderAccess({ rule }: Principal, provider: string, hasOwnKubeconfig: boolean): void {
  const usesOperatorAccess = provider === 'reboot' ? !hasOwnKubeconfig : provider !== 'simulated'
  if (!usesOperatorAccess || (mayOnCluster(rule, 'create', '*') && mayOnCluster(rule, 'rollout', '*'))) return
  const alternative =
    provider === 'reboot' ? 'upload your own kubeconfig' : 'ask an administrator to register the cluster'
  const detail = `Provider ${provider} would act with the operator's access, which needs \`create\` and \`rollout\` on all clusters (\`*\`); ${alternative}`
  throw new ApiError('cluster_forbidden', { detail, field: 'provider.type' })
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
