/**
 * Serves `/v1/leases/{id}/diagnostics`, the bundle that was captured when the lease ended. The bundle stays available
 * after the lease is deleted, until it expires.
 */

import { json } from 'node:stream/consumers'
import type { Static } from '@sinclair/typebox'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { type LeaseFacts, refusalOf } from '../../../core/access/lease-rights.ts'
import { BUNDLE_INDEX, ownerKey } from '../../../core/access/owner.ts'
import type { DiagnosticsReader, StoredDiagnostics } from '../../deps.ts'
import { ApiError } from '../../errors.ts'
import { auditCall } from '../../server/audit-call.ts'
import { DiagnosticsView } from '../lease-schema.ts'
import type { LeaseServices } from '../lease-services.ts'
import { diagnosticsUrl } from '../lease-view.ts'
import { leaseFor, rightError } from '../require-right.ts'
import { type LeaseParams, leaseRoute } from './lease.ts'

type Params = Static<typeof LeaseParams>

const VIEW_SCHEMA = leaseRoute('getLeaseDiagnostics', {
  summary: 'Get the diagnostics summary of a lease',
  description:
    'Diagnostics are captured when the lease ends, if the request or the pool enables them. They stay available after the lease is deleted, until they expire.',
  response: { 200: DiagnosticsView },
  errors: ['diagnostics_not_found', 'rate_limited'],
})
const BUNDLE_SCHEMA = leaseRoute('downloadLeaseDiagnostics', {
  summary: 'Download the diagnostics of a lease',
  description:
    'The bundle contains the events, resources and logs of the cluster as it was when the lease ended. Secrets are left out.',
  response: {
    200: {
      description: 'The bundle.',
      content: { 'application/json': { schema: { type: 'object', additionalProperties: true } } },
    },
  },
  errors: ['diagnostics_not_found', 'rate_limited'],
})

export function leaseDiagnosticsRoutes(app: FastifyInstance, services: LeaseServices): void {
  const options = { onRequest: services.sessions.requireCounted }
  app.get<{ Params: Params }>('/v1/leases/:id/diagnostics', { ...options, schema: VIEW_SCHEMA }, async (request) => {
    const { id } = request.params
    const { capturedAt, keptUntil, bytes, complete } = await stored(services, request)
    return {
      url: diagnosticsUrl(services.deps, id),
      lease_id: id,
      captured_at: formatTimestamp(capturedAt),
      kept_until: formatTimestamp(keptUntil),
      bytes,
      complete,
    }
  })
  app.get<{ Params: Params }>(
    '/v1/leases/:id/diagnostics/bundle',
    { ...options, schema: BUNDLE_SCHEMA },
    async (request, reply) => {
      const bundle = await stored(services, request)
      return reply
        .type('application/json')
        .header('content-disposition', `attachment; filename="${request.params.id}-diagnostics.json"`)
        .header('cache-control', 'no-store')
        .send(await bundle.open())
    },
  )
}

async function stored(
  services: LeaseServices,
  request: FastifyRequest<{ Params: Params }>,
): Promise<StoredDiagnostics> {
  const { deps, sessions, store } = services
  const { id } = request.params
  const principal = sessions.principalOf(request)
  const found = deps.diagnostics && (await findBundle(deps.diagnostics, id, ownerKey(principal)))
  // A bundle that is hidden from the caller is treated as missing, so that the answer does not show that it exists.
  if (found !== undefined && refusalOf(principal, 'diagnostics', found.lease)?.kind !== 'hidden') {
    const error = rightError(principal, 'diagnostics', found.lease)
    if (error !== undefined) throw error
    const { owner, pool } = found.lease
    if (owner !== ownerKey(principal))
      auditCall(services, request, 'lease.inspect', { lease: id, pool, requester: owner, what: 'diagnostics' })
    return found.bundle
  }
  const { status } = await leaseFor(store, principal, 'diagnostics', id)
  const ended = status?.endedAt !== undefined
  throw new ApiError(
    'diagnostics_not_found',
    ended ? { error: 'Diagnostics are being captured, try again shortly' } : {},
  )
}

/**
 * Finds a lease's bundle with the facts that decide who may read it. They come from the bundle's entry in the index,
 * because the lease may be deleted. A later lease of the same name replaces that entry, so the caller's own bundle is
 * asked for its pool if the entry is not of the same capture.
 */
async function findBundle(
  diagnostics: DiagnosticsReader,
  id: string,
  caller: string,
): Promise<{ readonly bundle: StoredDiagnostics; readonly lease: LeaseFacts } | undefined> {
  const own = await diagnostics.find(id, caller)
  const entry = await diagnostics.find(id, BUNDLE_INDEX)
  const record = own === undefined || own.capturedAt === entry?.capturedAt ? entry : own
  if (record === undefined) return undefined
  const { owner = caller, pool } = (await json(await record.open())) as { owner?: string; pool: string }
  const bundle = own ?? (await diagnostics.find(id, owner))
  return bundle && { bundle, lease: { owner, pool, isKept: false } }
}
