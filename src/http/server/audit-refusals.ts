/** Audits the requests that are refused for who sent them, on every route. */
import type { FastifyInstance } from 'fastify'
import { ApiError } from '../errors.ts'
import type { RouteDeps } from './route-deps.ts'

/** The caller chooses the path and some details, so their length is limited. */
const LONGEST_TEXT = 256

export function auditRefusals(app: FastifyInstance, { sessions, refusals }: RouteDeps): void {
  app.addHook('onError', async (request, _reply, error: unknown) => {
    if (!(error instanceof ApiError)) return
    const { status, reason, details } = error
    if (status !== 401 && status !== 403 && details.hidden !== true) return
    const principal = sessions.knownPrincipal(request)
    refusals.record('request.refused', {
      policy: principal?.policyName,
      identity: principal?.identity,
      sourceIp: request.ip,
      requestId: request.id,
      method: request.method,
      // The query of `/client/api` holds its credential.
      path: request.url.slice(0, LONGEST_TEXT).split('?', 1)[0],
      reason,
      detail: status === 401 ? undefined : details.detail?.slice(0, LONGEST_TEXT),
    })
  })
}
