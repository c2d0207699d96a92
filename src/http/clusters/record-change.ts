/**
 * Writes one audit line for each change to a cluster, with the caller, the kind of change and the request ID.
 * Credentials and node settings are never logged.
 */
import type { FastifyRequest } from 'fastify'
import type { Overrides } from '../../api/v1alpha1/overrides.ts'
import { audit } from '../../kube/audit.ts'
import type { RouteDeps } from '../server/route-deps.ts'

export interface Change {
  readonly ManagedCluster: string
  /** What was done, such as `create`, `set`, `kubeconfig`, `cancel` or `delete`, or the type of the operation that was started. */
  readonly change: string
  readonly NodeOperation?: string
  readonly overrides?: Overrides | undefined
}

export function recordChange({ deps, sessions }: RouteDeps, request: FastifyRequest, change: Change): void {
  const { policyName, identity } = sessions.principalOf(request)
  audit(
    deps.log,
    'cluster.change',
    { ...change, requestId: request.id, policy: policyName, identity },
    'change of a cluster',
  )
}
