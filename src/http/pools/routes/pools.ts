/** `/v1/pools`: what there is to lease. */
import { type Static, Type } from '@sinclair/typebox'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { ClusterInstance } from '../../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../../api/v1alpha1/cluster-pool.ts'
import { ownerKey } from '../../../core/access/owner.ts'
import type { Principal } from '../../../core/access/principal.ts'
import { mayUsePool } from '../../../core/access/rule.ts'
import { poolNotFound } from '../../../core/lease/admission/preflight.ts'
import { byAge, isActive } from '../../../core/lease/lease-state.ts'
import type { PoolObserved } from '../../../core/pool/observed.ts'
import { ApiError, toApiError } from '../../errors.ts'
import { DNS_LABEL } from '../../leases/lease-request.ts'
import { LeaseSummary } from '../../leases/lease-schema.ts'
import type { LeaseServices } from '../../leases/lease-services.ts'
import { leaseSummary } from '../../leases/lease-view.ts'
import { waitingView } from '../../leases/waiting-view.ts'
import { isSameNamespace } from '../../server/namespace.ts'
import { BEARER, errorResponses } from '../../server/openapi.ts'
import type { RouteDeps } from '../../server/route-deps.ts'
import { findPool } from '../find-pool.ts'
import { PoolExplanation } from '../pool-explanation-schema.ts'
import { poolExplanation } from '../pool-explanation-view.ts'
import { PoolPlan } from '../pool-plan-schema.ts'
import { poolNotes, poolPlan } from '../pool-plan-view.ts'
import { PoolView } from '../pool-schema.ts'
import { poolView } from '../pool-view.ts'

const PoolParams = Type.Object({ name: Type.String({ description: 'Name of the pool.' }) })
type Params = Static<typeof PoolParams>

const pools = (operationId: string, summary: string) => ({ tags: ['pools'], operationId, summary, security: BEARER })
const LIST_SCHEMA = {
  ...pools('listPools', 'List the pools you may use'),
  response: {
    200: Type.Array(PoolView, { description: 'By name.' }),
    ...errorResponses('unauthorized', 'internal', 'starting'),
  },
}
/** What can go wrong when one pool is asked for. */
const ONE_POOL_ERRORS = errorResponses(
  'unauthorized',
  'pool_forbidden',
  'pool_not_found',
  'internal',
  'kubernetes_unavailable',
  'starting',
)
const GET_SCHEMA = {
  ...pools('getPool', 'Look at a pool'),
  params: PoolParams,
  response: {
    200: PoolView,
    ...ONE_POOL_ERRORS,
  },
}
/** What it takes a plan to answer is counted. */
const PLAN_ERRORS = { ...ONE_POOL_ERRORS, ...errorResponses('rate_limited') }
const EXPLAIN_SCHEMA = {
  ...pools('explainPool', 'Say what shapes the members of a pool, and which are outdated by what'),
  description:
    'Sources of the spec hash: `spec` of the pool, `operator` configuration, content of `bootstraps`, `workload` that the backend makes. Values that may hold secrets are left out.',
  params: PoolParams,
  response: {
    200: PoolExplanation,
    ...PLAN_ERRORS,
  },
}
const PLAN_SCHEMA = {
  ...pools('planPool', 'Say what the operator would do for a pool now, and why'),
  description: 'The plan of the next pass over the pool, made from what is observed at this moment. Nothing is done.',
  params: PoolParams,
  response: {
    200: PoolPlan,
    ...PLAN_ERRORS,
  },
}
const LEASES_SCHEMA = {
  ...pools('listPoolLeases', 'List the active leases of a pool'),
  description: 'Whoever holds them; alias, metadata and requester only of your own.',
  params: PoolParams,
  response: {
    200: Type.Array(LeaseSummary, { description: 'Oldest first.' }),
    ...ONE_POOL_ERRORS,
  },
}

export function poolRoutes(app: FastifyInstance, services: LeaseServices): void {
  const { sessions, store } = services
  const options = { onRequest: sessions.require }
  const counted = { onRequest: sessions.requireCounted }

  app.get('/v1/pools', { ...options, schema: LIST_SCHEMA }, async (request) =>
    usablePools(services, sessions.principalOf(request)).map(poolView),
  )
  app.get<{ Params: Params }>('/v1/pools/:name', { ...options, schema: GET_SCHEMA }, async (request) =>
    poolView(await usablePool(services, request)),
  )
  app.get<{ Params: Params }>('/v1/pools/:name/explain', { ...counted, schema: EXPLAIN_SCHEMA }, async (request) => {
    const pool = await usablePool(services, request)
    const notes = poolNotes(observe(services, pool), services.deps.clock.now())
    return poolExplanation(pool, membersOf(services, pool), notes)
  })
  app.get<{ Params: Params }>('/v1/pools/:name/plan', { ...counted, schema: PLAN_SCHEMA }, async (request) =>
    poolPlan(observe(services, await usablePool(services, request)), services.deps.clock.now()),
  )
  app.get<{ Params: Params }>('/v1/pools/:name/leases', { ...options, schema: LEASES_SCHEMA }, async (request) => {
    const principal = sessions.principalOf(request)
    const pool = await usablePool(services, request)
    return store
      .list()
      .filter((lease) => lease.spec.poolRef === pool.metadata.name && isActive(lease))
      .sort(byAge)
      .map((lease) => leaseInPool(services, lease, principal))
  })
}

export function usablePools({ deps }: RouteDeps, principal: Principal): ClusterPool[] {
  return deps.caches.pools
    .list()
    .filter(isSameNamespace(deps.namespace))
    .filter((pool) => mayUsePool(principal.rule, pool.metadata.name))
    .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
}

/** A pool of the same name that was deleted and made again does not own the members of the old one. */
const membersOf = ({ deps }: RouteDeps, { metadata }: ClusterPool): readonly ClusterInstance[] =>
  deps.caches.instances
    .list()
    .filter(isSameNamespace(deps.namespace))
    .filter(
      ({ spec: { poolRef } }) => poolRef?.name === metadata.name && (poolRef?.uid ?? metadata.uid) === metadata.uid,
    )

/** A pool that was applied a moment ago is not in the cache yet: whoever asks again finds it there. */
function observe({ deps }: RouteDeps, { metadata: { name } }: ClusterPool): PoolObserved {
  const observed = deps.observePool(name)
  if (observed !== undefined) return observed
  const detail = `Pool ${name} was created a moment ago and nobody has looked at it yet`
  throw new ApiError('starting', { detail, retryAfterSeconds: 1 })
}

/** Permission first: a caller learns of no pool that it may not use, not even that it is missing. */
async function usablePool(
  { deps, sessions }: RouteDeps,
  request: FastifyRequest<{ Params: Params }>,
): Promise<ClusterPool> {
  const { name } = request.params
  if (!mayUsePool(sessions.principalOf(request).rule, name)) {
    throw new ApiError('pool_forbidden', {
      error: `Profile '${name}' not allowed for your identity type`,
      field: 'name',
    })
  }
  const pool = DNS_LABEL.test(name) ? await findPool(deps, name) : undefined
  if (pool === undefined) throw toApiError(poolNotFound(name, 'name'))
  return pool
}

function leaseInPool(services: LeaseServices, lease: ClusterLease, principal: Principal): LeaseSummary {
  const { diagnostics_url: _, ...summary } = leaseSummary(lease, waitingView(services, lease))
  const { identity } = lease.spec.requester
  if (ownerKey(lease.spec.requester) === ownerKey(principal)) return { ...summary, requester: identity }
  const { alias: _alias, metadata: _metadata, message: _message, ...foreign } = summary
  return foreign
}
