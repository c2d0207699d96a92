/** The audit line of an API call that changed something. */
import type { FastifyRequest } from 'fastify'
import { type AuditEvent, audit } from '../../kube/audit.ts'
import type { RouteDeps } from './route-deps.ts'

export function auditCall(
  { deps, sessions }: RouteDeps,
  request: FastifyRequest,
  event: AuditEvent,
  fields: object,
): void {
  const { policyName: policy, identity } = sessions.principalOf(request)
  audit(deps.log, event, { ...fields, policy, identity, requestId: request.id, sourceIp: request.ip })
}
