/** Writes the audit lines of API requests, and chooses the request ID that they carry. */

import type { FastifyInstance, FastifyRequest } from 'fastify'
import { type AuditEvent, audit } from '../../kube/audit.ts'
import type { RandomIds } from '../deps.ts'
import { ApiError } from '../errors.ts'
import type { RouteDeps } from './route-deps.ts'

/** Audits a call that changed something, or that opened another user's cluster or diagnostics. */
export function auditCall(
  { deps, sessions }: RouteDeps,
  request: FastifyRequest,
  event: AuditEvent,
  fields: object,
): void {
  const { policyName: policy, identity } = sessions.principalOf(request)
  audit(deps.log, event, { ...fields, policy, identity, requestId: request.id, sourceIp: request.ip })
}

/** The length at which a refused request's path and detail are truncated in the audit log, because the caller controls their content. */
const MAX_TEXT_LENGTH = 256

/** Audits the requests that are refused because of who sent them, on every route. */
export function auditRefusals(app: FastifyInstance, { sessions, refusals }: RouteDeps): void {
  app.addHook('onError', async (request, _reply, error: unknown) => {
    if (!(error instanceof ApiError)) return
    const { status, reason, details } = error
    if (status !== 401 && status !== 403 && details.hidden !== true && details.refusal === undefined) return
    const principal = sessions.knownPrincipal(request)
    refusals.record('request.refused', {
      policy: principal?.policyName ?? details.policy,
      identity: principal?.identity,
      sourceIp: request.ip,
      requestId: request.id,
      method: request.method,
      // The query is left out, because for `/client/api` it contains the credential.
      path: request.url.slice(0, MAX_TEXT_LENGTH).split('?', 1)[0],
      reason,
      refusal: details.refusal,
      detail: status === 401 && details.refusal === undefined ? undefined : details.detail?.slice(0, MAX_TEXT_LENGTH),
    })
  })
}

const HARMLESS = /^[A-Za-z0-9._:-]{1,128}$/

/** Returns the caller's `x-request-id` if it is safe to log, otherwise a new one. */
export function requestIdOf(header: string | string[] | undefined, random: Pick<RandomIds, 'uuid'>): string {
  const given = Array.isArray(header) ? header[0] : header
  return given !== undefined && HARMLESS.test(given) ? given : random.uuid()
}
