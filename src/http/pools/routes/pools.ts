/** Serves `/v1/pools`, which lists pools and shows each pool's state, plan, usage and leases. */

import { type Static, Type } from '@sinclair/typebox'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { text } from '../../../api/field.ts'
import type { ClusterInstance } from '../../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../../api/v1alpha1/cluster-pool.ts'
import { hasRight } from '../../../core/access/lease-rights.ts'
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
import { routeSchemas } from '../../server/openapi.ts'
import { findPool, isSameNamespace, usablePools } from '../../server/read-object.ts'
import type { RouteDeps } from '../../server/route-deps.ts'
import { array } from '../../server/schema.ts'
import { shareReads } from '../../server/shared-reads.ts'
import { PoolExplanation } from '../pool-explanation-schema.ts'
import { poolExplanation } from '../pool-explanation-view.ts'
import { HoursQuery, PoolHours, poolHours } from '../pool-hours.ts'
import { PoolPlan } from '../pool-plan-schema.ts'
import { poolNotes, poolPlan } from '../pool-plan-view.ts'
import { PoolView } from '../pool-schema.ts'
import { PoolUsage } from '../pool-usage-schema.ts'
import { poolUsage } from '../pool-usage-view.ts'
import { poolView } from '../pool-view.ts'

const PoolParams = Type.Object({ name: text('Name of the pool.') })
type Params = Static<typeof PoolParams>

const collectionRoute = routeSchemas({ tags: ['pools'] })
export const poolRoute = routeSchemas({
  tags: ['pools'],
  params: PoolParams,
  errors: ['pool_forbidden', 'pool_not_found', 'kubernetes_unavailable'],
})

const LIST_SCHEMA = collectionRoute('listPools', {
  summary: 'List the pools you may use',
  response: { 200: array('By name.', PoolView) },
})
const GET_SCHEMA = poolRoute('getPool', {
  summary: 'Get a pool',
  response: { 200: PoolView },
})
const EXPLAIN_SCHEMA = poolRoute('explainPool', {
  summary: 'Explain the state of a pool',
  description:
    "The response has a digest of each input that members are built from: the pool's spec (`spec`), the operator's configuration (`operator`), the BootstrapConfigs (`bootstraps`), and the objects that the backend creates (`workload`). Values that may hold secrets are left out.",
  response: { 200: PoolExplanation },
  errors: ['rate_limited'],
})
const USAGE_SCHEMA = poolRoute('getPoolUsage', {
  summary: 'Get how well a pool has served its leases, and suggested settings',
  response: { 200: PoolUsage },
  errors: ['rate_limited'],
})
const HOURS_SCHEMA = poolRoute('getPoolHours', {
  summary: 'Get the hours for which teams have held the clusters of a pool',
  description: 'Without `view` under `leases`, the response has only the hours of your own team.',
  querystring: HoursQuery,
  response: { 200: PoolHours },
  errors: ['invalid_period', 'rate_limited'],
})
const PLAN_SCHEMA = poolRoute('planPool', {
  summary: 'Preview the next reconcile of a pool',
  description: 'The server computes the preview from the current state, and changes nothing.',
  response: { 200: PoolPlan },
  errors: ['rate_limited'],
})
const LEASES_SCHEMA = poolRoute('listPoolLeases', {
  summary: 'List the active leases of a pool',
  description: "The list includes everyone's leases, but shows the alias, metadata and requester only for your own.",
  response: { 200: array('Oldest first.', LeaseSummary) },
})

export function poolRoutes(app: FastifyInstance, services: LeaseServices): void {
  const { sessions, store } = services
  const options = { onRequest: sessions.require }
  const counted = { onRequest: sessions.requireCounted }

  app.get('/v1/pools', { ...options, schema: LIST_SCHEMA }, async (request) =>
    usablePools(services.deps, sessions.principalOf(request)).map(poolView),
  )
  app.get<{ Params: Params }>('/v1/pools/:name', { ...options, schema: GET_SCHEMA }, async (request) =>
    poolView(await usablePool(services, request)),
  )
  app.get<{ Params: Params }>('/v1/pools/:name/explain', { ...counted, schema: EXPLAIN_SCHEMA }, async (request) => {
    const pool = await usablePool(services, request)
    const notes = poolNotes(observe(services, pool), services.deps.clock.now())
    return poolExplanation(pool, membersOf(services, pool), notes)
  })
  const shared = shareReads<PoolUsage>(services, ({ leases }) => leases)
  app.get<{ Params: Params }>('/v1/pools/:name/usage', { ...counted, schema: USAGE_SCHEMA }, async (request) => {
    const { pool, capabilities } = observe(services, await usablePool(services, request))
    const { readUsage, learnerOf, clock } = services.deps
    return await shared(`${pool.metadata.uid}/${pool.metadata.generation}`, async () =>
      poolUsage(
        await readUsage(pool),
        { pool, defaultCreates: capabilities.maxConcurrentCreates, learn: learnerOf(pool) },
        clock.now(),
      ),
    )
  })
  app.get<{ Params: Params; Querystring: HoursQuery }>(
    '/v1/pools/:name/hours',
    { ...counted, schema: HOURS_SCHEMA },
    async (request) => {
      const { history } = await services.deps.readUsage(await usablePool(services, request))
      return poolHours(history, request.query, sessions.principalOf(request), services.deps.clock.now())
    },
  )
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

/**
 * Returns the members of a pool. UIDs are compared because a pool that was recreated under the same name does not own
 * the earlier pool's members.
 */
const membersOf = ({ deps }: RouteDeps, { metadata }: ClusterPool): readonly ClusterInstance[] =>
  deps.caches.instances
    .list()
    .filter(isSameNamespace(deps.namespace))
    .filter(
      ({ spec: { poolRef } }) => poolRef?.name === metadata.name && (poolRef?.uid ?? metadata.uid) === metadata.uid,
    )

/** Returns what a reconcile of the pool would observe. If a new pool is not cached yet, the caller is asked to retry. */
export function observe({ deps }: RouteDeps, { metadata: { name } }: ClusterPool): PoolObserved {
  const observed = deps.observePool(name)
  if (observed !== undefined) return observed
  const detail = `Pool ${name} was just created and is not processed yet`
  throw new ApiError('starting', { detail, retryAfterSeconds: 1 })
}

/**
 * Returns the pool that the request names, if the caller may use it. Permission is checked first, so that callers
 * cannot probe which pools exist.
 */
export async function usablePool(
  { deps, sessions }: RouteDeps,
  request: FastifyRequest<{ Params: Params }>,
): Promise<ClusterPool> {
  const { name } = request.params
  const principal = sessions.principalOf(request)
  if (!mayUsePool(principal.rule, name)) {
    throw new ApiError('pool_forbidden', {
      error: `Profile '${name}' not allowed for your identity type`,
      field: 'name',
    })
  }
  const pool = DNS_LABEL.test(name) ? await findPool(deps, name) : undefined
  if (pool !== undefined) return pool
  const usable = usablePools(deps, principal).map(({ metadata }) => metadata.name)
  throw toApiError(poolNotFound(name, usable, 'name'))
}

function leaseInPool(services: LeaseServices, lease: ClusterLease, principal: Principal): LeaseSummary {
  const { diagnostics_url: _, ...summary } = leaseSummary(lease, waitingView(services, lease))
  const { identity } = lease.spec.requester
  if (hasRight(principal, 'metadata', lease)) return { ...summary, requester: identity }
  const { alias: _alias, metadata: _metadata, message: _message, url: _url, ...foreign } = summary
  return foreign
}
