/** Serves `/v1/leases/{id}`, where a caller gets, waits for, extends, keeps and releases a lease, and sends heartbeats. */

import { type Static, Type } from '@sinclair/typebox'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { choice, optional, text } from '../../../api/field.ts'
import { isDeleting } from '../../../api/resource.ts'
import type { ClusterLease } from '../../../api/v1alpha1/cluster-lease.ts'
import type { JobResult } from '../../../api/v1alpha1/pool-revisions.ts'
import { JOB_RESULTS } from '../../../api/v1alpha1/pool-revisions.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { leasePolicyOf } from '../../../core/access/lease-grant.ts'
import { isOwn } from '../../../core/access/lease-rights.ts'
import { ownerOf } from '../../../core/access/owner.ts'
import type { Principal } from '../../../core/access/principal.ts'
import { leaseNameOf } from '../../../core/lease/admission/decide.ts'
import { leaseAuditFields } from '../../../core/lease/audit-fields.ts'
import { retryAfterSeconds } from '../../../core/lease/estimate.ts'
import { isActive, isPending, phaseOf } from '../../../core/lease/lease-state.ts'
import { ApiError } from '../../errors.ts'
import { auditCall } from '../../server/audit-call.ts'
import { routeSchemas } from '../../server/openapi.ts'
import { IdempotencyHeaders } from '../../server/schema.ts'
import { FieldValidation } from '../../server/unknown-fields.ts'
import { longPoll, waitMs } from '../../server/wait.ts'
import { auditInspection, leaseAnswer, notePresence } from '../lease-answer.ts'
import { durationField, extensionMs, idempotencyKeyOf, keyHash } from '../lease-request.ts'
import { ExtendLeaseBody, HeartbeatTaken, LeaseDetail, LeaseExtended } from '../lease-schema.ts'
import type { LeaseServices } from '../lease-services.ts'
import { waitingOf } from '../lease-view.ts'
import type { Release } from '../lease-writes.ts'
import { leaseFor, requireRight } from '../require-right.ts'

export const LeaseParams = Type.Object({ id: text('Id of the lease, or the alias of one of your active leases.') })
type Params = Static<typeof LeaseParams>
const WaitQuery = Type.Object({
  wait: optional(text('Wait up to this long (at most `60s`) for the lease to leave Pending.')),
})
const Job = optional(
  choice(
    JOB_RESULTS,
    "The result of the job that used the lease. `kobe pool history` shows the totals for each version of the pool's template.",
  ),
)

const ReleaseQuery = Type.Object({
  job: Job,
  if_phase: optional(
    choice(
      ['Pending'],
      'Release the lease only while it is in the queue. If it has got a cluster, the request is refused.',
    ),
  ),
  reason: optional(
    text("If you end somebody else's lease, your reason in one line. The holder of the lease sees this text.", {
      maxLength: 200,
      pattern: '^[^\\u0000-\\u001f\\u007f-\\u009f]*$',
    }),
  ),
})
type ReleaseRoute = { Params: Params; Querystring: Static<typeof ReleaseQuery> }

export const leaseRoute = routeSchemas({
  tags: ['leases'],
  params: LeaseParams,
  errors: ['lease_not_found', 'pool_forbidden', 'leases_forbidden', 'kubernetes_unavailable'],
})

const GET_SCHEMA = leaseRoute('getLease', {
  summary: 'Get a lease',
  description:
    "With `wait`, the server delays its response until the lease is no longer Pending. The response sets `Retry-After` for a Pending lease, and includes the kubeconfig for a Bound lease. If your AccessPolicy rule lists `view` under `leases`, you can also get the state of somebody else's lease. With `inspect`, you get the kubeconfig of a lease that its holder has kept for inspection.",
  querystring: WaitQuery,
  response: { 200: LeaseDetail },
  errors: ['invalid_wait', 'invalid_request', 'conflict_retryable'],
})
const EXTEND_SCHEMA = leaseRoute('extendLease', {
  summary: 'Extend a lease',
  description:
    "Postpones the expiry of the lease. Your AccessPolicy rule limits the number of extensions (`maxExtensions`) and the total duration (`maxTtl`), which counts from `boundAt`. The pool's `maxTtl` applies too. If the rule lists `view` and `extend` under `leases`, you can extend anybody's lease in the pools that you may use.",
  headers: IdempotencyHeaders,
  querystring: FieldValidation,
  body: ExtendLeaseBody,
  response: { 200: LeaseExtended },
  errors: [
    'invalid_ttl',
    'lease_not_bound',
    'extension_budget_exhausted',
    'extension_too_long',
    'extension_refused',
    'invalid_idempotency_key',
    'idempotency_mismatch',
    'conflict_retryable',
  ],
})
type ExtendRoute = { Params: Params; Body: ExtendLeaseBody; Headers: Static<typeof IdempotencyHeaders> }
const KeepBody = Type.Object({ ttl: text('How long to keep the cluster from now, such as `30m`.') })
type KeepRoute = { Params: Params; Body: Static<typeof KeepBody>; Querystring: { job?: JobResult } }
const KEEP_SCHEMA = leaseRoute('keepLease', {
  summary: 'Keep a cluster for inspection',
  description:
    'Sets the lease to end after `ttl`, or earlier if the AccessPolicy does not allow that long. The idle timeout no longer applies. Callers whose rule lists `inspect` under `leases` can then use the cluster too. Repeating the request changes nothing.',
  querystring: Type.Object({ ...FieldValidation.properties, job: Job }),
  body: KeepBody,
  response: { 200: LeaseExtended },
  errors: ['invalid_ttl', 'lease_not_bound', 'conflict_retryable'],
})
const RELEASE_SCHEMA = leaseRoute('releaseLease', {
  summary: 'Release a lease',
  description:
    "Ends a Bound lease, or cancels a Pending one. Releasing an ended lease is not an error. If your AccessPolicy rule lists `view` and `release` under `leases`, you can end anybody's lease in the pools that you may use.",
  querystring: ReleaseQuery,
  response: { 204: { type: 'null', description: 'Released.' } },
  errors: ['fork_pending', 'lease_changed', 'conflict_retryable', 'invalid_request'],
})
const KeyParams = Type.Object({ key: text('The idempotency key of your request.') })
const RELEASE_BY_KEY_SCHEMA = leaseRoute('releaseLeaseByKey', {
  summary: 'Release the lease of a request',
  description:
    'Releases the lease that your request with this idempotency key has created. Use it when you give up on a request whose response never arrived.',
  params: KeyParams,
  response: { 204: { type: 'null', description: 'Released.' } },
  errors: ['fork_pending', 'conflict_retryable'],
})
const HEARTBEAT_SCHEMA = leaseRoute('heartbeatLease', {
  summary: 'Send a heartbeat',
  description: 'Resets `idle_timeout`, as using the cluster does. Does not change the expiry.',
  response: { 200: HeartbeatTaken },
  errors: ['lease_ended', 'conflict_retryable'],
})
export function leaseRoutes(app: FastifyInstance, services: LeaseServices): void {
  const { sessions, store, writes } = services
  const options = { onRequest: sessions.require }

  app.get<{ Params: Params; Querystring: Static<typeof WaitQuery> }>(
    '/v1/leases/:id',
    { ...options, schema: GET_SCHEMA },
    (request, reply) => getLease(services, request, reply),
  )
  app.patch<ExtendRoute>('/v1/leases/:id', { ...options, schema: EXTEND_SCHEMA }, (request) =>
    extend(services, request),
  )
  app.post<KeepRoute>('/v1/leases/:id/keep', { ...options, schema: KEEP_SCHEMA }, (request) => keep(services, request))
  app.delete<ReleaseRoute>('/v1/leases/:id', { ...options, schema: RELEASE_SCHEMA }, async (request, reply) => {
    await releaseLease(services, request)
    return reply.status(204).send()
  })
  app.delete<{ Params: Static<typeof KeyParams> }>(
    '/v1/lease-requests/:key',
    { ...options, schema: RELEASE_BY_KEY_SCHEMA },
    async (request, reply) => {
      const principal = sessions.principalOf(request)
      const id = leaseNameOf(keyHash(principal, request.params.key))
      await releaseOwn(services, request, await leaseFor(store, principal, 'release', id))
      return reply.status(204).send()
    },
  )
  app.post<{ Params: Params }>(
    '/v1/leases/:id/heartbeat',
    { ...options, schema: HEARTBEAT_SCHEMA },
    async (request): Promise<Partial<Static<typeof HeartbeatTaken>>> => {
      const principal = sessions.principalOf(request)
      const lease = await writes.heartbeat(await leaseFor(store, principal, 'heartbeat', request.params.id))
      const { metadata, status } = lease
      const { ready, reason, message } = waitingOf(lease)
      return omitUndefined({
        id: metadata.name,
        phase: phaseOf(lease),
        expires_at: status?.expiresAt,
        last_heartbeat: status?.lastHeartbeat,
        ready,
        reason,
        message,
      })
    },
  )
}

function deletionWarning({ deps }: LeaseServices, { spec }: ClusterLease): string | undefined {
  const pool = deps.caches.pools.get(deps.namespace, spec.poolRef)
  return pool && isDeleting(pool)
    ? `pool ${spec.poolRef} is being deleted, and its deletion waits for this lease`
    : undefined
}

const limitsOf = ({ deps }: LeaseServices, { rule }: Principal, { spec }: ClusterLease) =>
  leasePolicyOf(rule, deps.caches.pools.get(deps.namespace, spec.poolRef))

async function extend(services: LeaseServices, request: FastifyRequest<ExtendRoute>) {
  const principal = services.sessions.principalOf(request)
  const lease = await leaseFor(services.store, principal, 'extend', request.params.id)
  const ms = extensionMs(request.body)
  const key = idempotencyKeyOf(request.body, request.headers['idempotency-key'])
  const extension = { ms, policy: limitsOf(services, principal, lease), keyHash: key && keyHash(principal, key) }
  const { lease: extended, isRepeat } = await services.writes.extend(lease, extension)
  const expiresAt = extended.status?.expiresAt
  if (!isRepeat) {
    services.metrics.claims.inc({ profile: extended.spec.poolRef, event: 'extended' })
    const requester = isOwn(lease, principal) ? undefined : ownerOf(lease)
    auditCall(services, request, 'lease.extend', { ...leaseAuditFields(extended), expiresAt, requester })
  }
  return { expires_at: expiresAt, warning: deletionWarning(services, extended) }
}

async function keep(services: LeaseServices, request: FastifyRequest<KeepRoute>) {
  const principal = services.sessions.principalOf(request)
  const lease = await leaseFor(services.store, principal, 'keep', request.params.id)
  const ms = durationField(request.body.ttl, 'ttl') ?? 0
  const kept = await services.writes.keep(
    lease,
    { ms, policy: limitsOf(services, principal, lease) },
    request.query.job,
  )
  const expiresAt = kept.status?.expiresAt
  auditCall(services, request, 'lease.keep', { ...leaseAuditFields(kept), expiresAt })
  return { expires_at: expiresAt }
}

async function getLease(
  services: LeaseServices,
  request: FastifyRequest<{ Params: Params; Querystring: Static<typeof WaitQuery> }>,
  reply: FastifyReply,
) {
  const { sessions, store, limits } = services
  const { id } = request.params
  const ms = waitMs(request.query.wait, limits.longestWaitMs)
  let current = await leaseFor(store, sessions.principalOf(request), 'state', id)
  notePresence(services, reply, current)
  if (ms > 0 && phaseOf(current) === 'Pending') {
    await longPoll(services, reply, { store, name: id, ms, done: (lease) => phaseOf(lease) !== 'Pending' })
    current = requireRight(sessions.principalOf(request), 'state', store.peek(id))
  }
  const answer = await leaseAnswer(services, current, request, sessions.principalOf(request))
  if (answer.phase === 'Pending') reply.header('retry-after', String(retryAfterSeconds(answer.estimate_seconds)))
  auditInspection(services, request, current, answer)
  return answer
}

async function refuseWhileForking({ store }: LeaseServices, source: ClusterLease): Promise<void> {
  const forks = store.ofRequester(ownerOf(source)).filter(({ spec }) => spec.from?.name === source.metadata.name)
  const pending = (await Promise.all(forks.map(store.recheck))).filter((fork) => isPending(fork) && isActive(fork))
  if (pending.length === 0) return
  const names = pending.map(({ metadata, spec }) => metadata.name + (spec.alias ? ` (${spec.alias})` : '')).join(', ')
  const detail = `Nothing was released, because the cluster is not yet copied to ${names}. Wait until each fork is Bound, or release it first`
  throw new ApiError('fork_pending', { detail })
}

async function releaseOwn(
  services: LeaseServices,
  request: FastifyRequest,
  lease: ClusterLease,
  release?: Release,
): Promise<void> {
  if (isActive(lease)) await refuseWhileForking(services, lease)
  await services.writes.release(lease, release)
  if (isActive(lease)) auditCall(services, request, 'lease.release', leaseAuditFields(lease))
}

async function releaseLease(services: LeaseServices, request: FastifyRequest<ReleaseRoute>): Promise<void> {
  const { sessions, store, writes } = services
  const principal = sessions.principalOf(request)
  const lease = await leaseFor(store, principal, 'release', request.params.id)
  const { job, reason, if_phase: ifPhase } = request.query
  if (isOwn(lease, principal)) return await releaseOwn(services, request, lease, { job, ifPhase })
  const role = principal.rule.leases?.includes('release') ? 'administrator' : 'team member'
  const by = `ended by ${role} ${principal.identity} (policy ${principal.policyName})`
  await writes.release(lease, { revocation: reason ? `${by}: ${reason}` : by, ifPhase })
  if (isActive(lease))
    auditCall(services, request, 'lease.revoke', { ...leaseAuditFields(lease), requester: ownerOf(lease), reason })
}
