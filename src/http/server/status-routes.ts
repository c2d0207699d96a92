/** Serves `/v1/status`, which returns information about the server and the caller's identity. Anonymous callers get only part of it. */

import type { FastifyInstance } from 'fastify'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { isAdministrator } from '../../core/access/rule.ts'
import { maySeeAttention } from '../../core/attention/entry.ts'
import type { Authenticator } from '../auth/authenticator.ts'
import type { Session } from '../auth/sessions.ts'
import { StatusView } from '../pools/pool-schema.ts'
import { poolView } from '../pools/pool-view.ts'
import { allAttention } from './attention.ts'
import { errorResponses } from './openapi.ts'
import { usablePools } from './read-object.ts'
import type { RouteDeps } from './route-deps.ts'

const STATUS_SCHEMA = {
  tags: ['status'],
  operationId: 'getStatus',
  summary: 'Get the server status',
  description:
    "Without a valid credential, returns only the version and the types of authentication. Only administrators get the names of AccessPolicies and Kobe's notes.",
  response: {
    200: StatusView,
    ...errorResponses('internal', 'kubernetes_unavailable', 'issuer_unavailable', 'server_busy'),
  },
}

export function statusRoutes(app: FastifyInstance, services: RouteDeps, authenticator: Authenticator): void {
  app.get('/v1/status', { schema: STATUS_SCHEMA }, async (request) =>
    statusOf(services, authenticator, await services.sessions.find(request)),
  )
}

function statusOf(services: RouteDeps, authenticator: Authenticator, session: Session | undefined): StatusView {
  const { deps } = services
  // This response names the AccessPolicies only to administrators, because a policy's name is usually also the identity
  // of the caller who has its static token.
  const seesPolicies = session !== undefined && isAdministrator(session.principal.rule)
  const notes = seesPolicies ? authenticator.notes() : []
  const methods = authenticator.methods()
  const shown = seesPolicies
    ? methods.map(({ type, policyName }) => ({ type, description: policyName }))
    : [...new Set(methods.map(({ type }) => type))].map((type) => ({ type }))
  const attention = session && allAttention(deps).filter((entry) => maySeeAttention(session.principal.rule, entry))
  return omitUndefined({
    version: deps.version,
    auth: {
      methods: shown.map((method) => (method.type === 'ssh' ? { ...method, audience: deps.namespace } : method)),
      sessions: session === undefined ? [] : [sessionView(session)],
    },
    pools: session === undefined ? [] : usablePools(services.deps, session.principal).map(poolView).map(poolCounts),
    attention: attention?.length ? attention : undefined,
    notes: notes.length === 0 ? undefined : notes,
  })
}

function sessionView({ principal, method }: Session) {
  const { identity, team, rule } = principal
  const isLimited = rule.teamLeases?.includes('view') && !rule.leases?.includes('view')
  return { method, identity, pools: [...rule.pools], ...(isLimited && { viewsOnlyTeam: team ?? identity }) }
}

function poolCounts({ name, ready, leased, creating }: ReturnType<typeof poolView>) {
  return { name, ready, leased, creating, total: ready + leased + creating }
}
