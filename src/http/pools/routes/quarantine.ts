/** Serves `/v1/quarantine`, which lists, retries and releases the members whose cleanup could not be proven. */

import { Type } from '@sinclair/typebox'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { text } from '../../../api/field.ts'
import type { QuarantineVerb } from '../../../api/v1alpha1/access-policy.ts'
import type { ClusterInstance } from '../../../api/v1alpha1/cluster-instance.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { InstancePhase } from '../../../api/v1alpha1/phases.ts'
import { CLUSTER_INSTANCES } from '../../../api/v1alpha1/resources.ts'
import { ownerKey } from '../../../core/access/owner.ts'
import type { Principal } from '../../../core/access/principal.ts'
import { mayUsePool } from '../../../core/access/rule.ts'
import { MAX_RELEASE_REASON } from '../../../core/cleanup/quarantine.ts'
import { ApiError } from '../../errors.ts'
import { annotate } from '../../server/annotate.ts'
import { auditCall } from '../../server/audit-call.ts'
import { routeSchemas } from '../../server/openapi.ts'
import { readObject } from '../../server/read-object.ts'
import type { RouteDeps } from '../../server/route-deps.ts'
import { array } from '../../server/schema.ts'
import { FieldValidation } from '../../server/unknown-fields.ts'
import { QuarantineView, quarantineView } from '../quarantine-view.ts'

const ERRORS = ['quarantine_forbidden', 'rate_limited'] as const
const collectionRoute = routeSchemas({ tags: ['pools'], errors: ERRORS })
const memberRoute = routeSchemas({
  tags: ['pools'],
  params: Type.Object({ name: text('Name of the member.') }),
  errors: [...ERRORS, 'quarantine_not_found', 'kubernetes_unavailable'],
})

const LIST_SCHEMA = collectionRoute('listQuarantine', {
  summary: 'List quarantined members',
  response: { 200: array('Oldest first.', QuarantineView) },
})
const GET_SCHEMA = memberRoute('getQuarantine', {
  summary: 'Get a quarantined member',
  response: { 200: QuarantineView },
})
const RETRY_SCHEMA = memberRoute('retryQuarantine', {
  summary: 'Retry the cleanup of a quarantined member',
  description:
    'If the retry succeeds, the member is deleted. If it fails, the member stays quarantined and its field `pending` becomes false.',
  response: { 202: QuarantineView },
  errors: ['quarantine_not_retryable'],
})
const RELEASE_SCHEMA = memberRoute('releaseQuarantine', {
  summary: 'Give up the proof for a quarantined member',
  description:
    "Releases the member without proof that its resources are gone, so that it no longer counts against the pool's limit. You must remove any remaining resources yourself. The receipt and the audit log record who released the member and why.",
  querystring: FieldValidation,
  body: Type.Object({
    reason: text('Why you release the member. The text must not be blank.', {
      pattern: '\\S',
      maxLength: MAX_RELEASE_REASON,
    }),
  }),
  response: { 202: QuarantineView },
})

interface MemberRoute {
  Params: { name: string }
}

export function quarantineRoutes(app: FastifyInstance, services: RouteDeps): void {
  const { sessions, deps } = services
  const onRequest = sessions.requireCounted
  app.get('/v1/quarantine', { onRequest, schema: LIST_SCHEMA }, async (request) => {
    const principal = sessions.principalOf(request)
    requireVerb(principal, 'view')
    const members = deps.caches.instances.list().filter((instance) => isVisible(principal, instance))
    return members.map(quarantineView).sort((a, b) => `${a.since} ${a.name}`.localeCompare(`${b.since} ${b.name}`))
  })
  app.get<MemberRoute>('/v1/quarantine/:name', { onRequest, schema: GET_SCHEMA }, async (request) =>
    quarantineView(await findMember(services, request, 'view')),
  )
  app.post<MemberRoute>('/v1/quarantine/:name/retry', { onRequest, schema: RETRY_SCHEMA }, async (request, reply) => {
    const member = await findMember(services, request, 'retry')
    if (member.status?.binding?.cleanupMode === undefined) throw new ApiError('quarantine_not_retryable')
    const view = await submit(services, member, { [Annotation.quarantineRetry]: deps.random.uuid() })
    auditCall(services, request, 'quarantine.retry', auditFields(view))
    return reply.status(202).send(view)
  })
  app.post<MemberRoute & { Body: { reason: string } }>(
    '/v1/quarantine/:name/release',
    { onRequest, schema: RELEASE_SCHEMA },
    async (request, reply) => {
      const { reason } = request.body
      const view = await submit(services, await findMember(services, request, 'release'), {
        [Annotation.quarantineRelease]: reason,
        [Annotation.quarantineReleasedBy]: ownerKey(sessions.principalOf(request)),
      })
      auditCall(services, request, 'quarantine.release', { ...auditFields(view), reason })
      return reply.status(202).send(view)
    },
  )
}

const auditFields = ({ name, pool, lease, subjects }: QuarantineView) => ({ lease, pool, cluster: name, subjects })

function requireVerb({ rule }: Principal, verb: QuarantineVerb): void {
  const missing = (['view', verb] as const).find((needed) => !rule.quarantine?.includes(needed))
  if (missing === undefined) return
  const detail = `Your AccessPolicy rule does not list \`${missing}\` under \`quarantine\``
  throw new ApiError('quarantine_forbidden', { detail, field: 'authorization' })
}

/**
 * Reports whether an instance is quarantined and in a pool that the caller may use. An instance without a pool requires
 * access to all pools.
 */
const isVisible = ({ rule }: Principal, { spec, status }: ClusterInstance): boolean =>
  status?.phase === InstancePhase.Quarantined && mayUsePool(rule, spec.poolRef?.name ?? '*')

/**
 * Returns the quarantined member that the request names. It is read from the API server, so that every replica shows a
 * retry or release as pending as soon as it is requested.
 */
async function findMember(
  { deps, sessions }: RouteDeps,
  request: FastifyRequest<MemberRoute>,
  verb: QuarantineVerb,
): Promise<ClusterInstance> {
  const principal = sessions.principalOf(request)
  requireVerb(principal, verb)
  const member = await readObject(deps.client, CLUSTER_INSTANCES, {
    namespace: deps.namespace,
    name: request.params.name,
  })
  if (member === undefined || !isVisible(principal, member))
    throw new ApiError('quarantine_not_found', { field: 'name' })
  return member
}

async function submit(
  { deps }: RouteDeps,
  member: ClusterInstance,
  annotations: Record<string, string>,
): Promise<QuarantineView> {
  const written = await annotate(deps.client, CLUSTER_INSTANCES, member, annotations)
  if (written === undefined) throw new ApiError('quarantine_not_found', { field: 'name' })
  return quarantineView(written)
}
