/** Writes one audit line per cluster change: who, what and the request ID. Never logs settings or credentials. */
import type { FastifyRequest } from 'fastify'
import type { Overrides } from '../../api/v1alpha1/overrides.ts'
import { audit } from '../../kube/audit.ts'
import type { RouteDeps } from '../server/route-deps.ts'

export interface Change {
  readonly ManagedCluster: string
  /** `create`, `set`, `kubeconfig`, `cancel`, or the type of the operation. */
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
