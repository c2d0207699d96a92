/**
 * Serves the routes that show a pool's upgrade and pause, resume, restart or undo it. They write only the pool's
 * status, never its spec.
 */
import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { UpgradeVerb } from '../../../api/v1alpha1/access-policy.ts'
import { UPGRADE_VERBS } from '../../../api/v1alpha1/access-policy.ts'
import type { ClusterLease } from '../../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../../api/v1alpha1/cluster-pool.ts'
import { BOOTSTRAP_CONFIGS, CLUSTER_POOLS } from '../../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { hasRight } from '../../../core/access/lease-rights.ts'
import { poolNotFound } from '../../../core/lease/admission/preflight.ts'
import type { PoolObserved } from '../../../core/pool/observed.ts'
import type { Accepted, PoolCommand } from '../../../core/pool/revisions/commands.ts'
import { planCommand, withHistory } from '../../../core/pool/revisions/commands.ts'
import { patchStatus } from '../../../kube/write-status.ts'
import type { HttpDeps } from '../../deps.ts'
import { ApiError, toApiError } from '../../errors.ts'
import { auditCall } from '../../server/audit-call.ts'
import { readObject } from '../../server/read-object.ts'
import type { RouteDeps } from '../../server/route-deps.ts'
import { array } from '../../server/schema.ts'
import { updateWithRetry } from '../../server/update-with-retry.ts'
import { CommandPreview, CommandQuery, CommandResult, RevisionView, UndoBody, UpgradeView } from '../upgrade-schema.ts'
import { commandDigest, commandPreview, commandResult, historyView, upgradeView } from '../upgrade-view.ts'
import { observe, poolRoute, usablePool } from './pools.ts'

type Route = {
  Params: { name: string }
  Querystring: { planDigest?: string }
  Body: Omit<PoolCommand, 'verb'> | undefined
}

const STATUS_SCHEMA = poolRoute('getPoolStatus', {
  summary: "Get the state of a pool's upgrade",
  description: 'The response reflects every edit of the pool that was applied before the request.',
  response: { 200: UpgradeView },
  errors: ['rate_limited'],
})
const HISTORY_SCHEMA = poolRoute('getPoolHistory', {
  summary: 'List the revisions of a pool',
  response: { 200: array('Oldest first.', RevisionView) },
  errors: ['rate_limited'],
})
const SUMMARIES: Readonly<Record<UpgradeVerb, string>> = {
  pause: 'Keep a pool on the revision that served before its unfinished upgrade',
  resume: 'End the pause of a pool',
  restart: 'Replace the members of a pool with new ones of the same template',
  undo: 'Pin a pool to an earlier revision, or end the pin',
}

/**
 * The OpenAPI operation IDs of the previews. A preview is a route of its own and not a query parameter, because an
 * older replica would ignore the parameter and carry out the command.
 */
const PREVIEWS = { pause: 'previewPoolPause', resume: 'previewPoolResume', undo: 'previewPoolUndo' } as const

const needs = (verb: UpgradeVerb): string => `Your AccessPolicy rule must list \`${verb}\` under \`upgrades\`.`

export function upgradeRoutes(app: FastifyInstance, services: RouteDeps): void {
  const { deps, sessions } = services
  const onRequest = sessions.requireCounted

  app.get<Route>('/v1/pools/:name/status', { onRequest, schema: STATUS_SCHEMA }, async (request) => {
    const principal = sessions.principalOf(request)
    const pool = await readPool(deps, (await usablePool(services, request)).metadata.name)
    const mayName = (lease: ClusterLease): boolean => hasRight(principal, 'list', lease)
    return upgradeView(await observeLive(deps, pool), mayName, deps.clock.now())
  })

  app.get<Route>('/v1/pools/:name/history', { onRequest, schema: HISTORY_SCHEMA }, async (request) =>
    historyView(observe(services, await usablePool(services, request))),
  )

  for (const verb of UPGRADE_VERBS) {
    const schema = poolRoute(`${verb}Pool`, {
      summary: SUMMARIES[verb],
      description: needs(verb),
      ...(verb === 'undo' && { body: UndoBody }),
      ...(verb !== 'restart' && { querystring: CommandQuery }),
      response: { 200: CommandResult },
      errors: ['upgrades_forbidden', 'pool_command_refused', 'pool_changed', 'conflict_retryable', 'rate_limited'],
    })
    app.post<Route>(`/v1/pools/:name/${verb}`, { onRequest, schema }, (request) => command(services, request, verb))
    if (verb !== 'restart') previewRoute(app, services, verb)
  }
}

function previewRoute(app: FastifyInstance, services: RouteDeps, verb: keyof typeof PREVIEWS): void {
  const { deps, sessions } = services
  const schema = poolRoute(PREVIEWS[verb], {
    summary: `Preview what \`${verb}\` would do to a pool`,
    description: needs(verb),
    response: { 200: CommandPreview },
    errors: ['upgrades_forbidden', 'pool_command_refused', 'rate_limited'],
  })
  app.get<Route>(`/v1/pools/:name/${verb}/preview`, { onRequest: sessions.requireCounted, schema }, async (request) => {
    const observed = await observeLive(deps, await readPool(deps, await permittedPool(services, request, verb)))
    const now = deps.clock.now()
    return commandPreview(observed, accept(observed, { verb }, now), now)
  })
}

/** Reads a pool from the API server, because the cache may lack an edit that the caller has just applied. */
async function readPool({ client, namespace }: HttpDeps, name: string): Promise<ClusterPool> {
  const pool = await readObject(client, CLUSTER_POOLS, { namespace, name })
  if (pool === undefined) throw toApiError(poolNotFound(name, [], 'name'))
  return pool
}

async function observeLive({ client, namespace, observeEdit }: HttpDeps, pool: ClusterPool): Promise<PoolObserved> {
  const configs = await Promise.all(
    pool.spec.bootstraps.map(({ name }) => readObject(client, BOOTSTRAP_CONFIGS, { namespace, name })),
  )
  return observeEdit(
    pool,
    configs.filter((config) => config !== undefined),
  )
}

/** Returns the name of the pool, if the caller may give it this command. */
async function permittedPool(services: RouteDeps, request: FastifyRequest<Route>, verb: UpgradeVerb): Promise<string> {
  const { name } = (await usablePool(services, request)).metadata
  if (services.sessions.principalOf(request).rule.upgrades?.includes(verb)) return name
  const detail = `Your AccessPolicy rule does not list \`${verb}\` under \`upgrades\``
  throw new ApiError('upgrades_forbidden', { detail, field: 'authorization' })
}

function accept(observed: PoolObserved, asked: PoolCommand, now: number): Accepted {
  const decision = planCommand(observed, asked, now)
  if (!('refusal' in decision)) return decision
  const error = `Pool ${observed.pool.metadata.name} was not changed`
  throw new ApiError('pool_command_refused', { error, detail: decision.refusal })
}

async function command(services: RouteDeps, request: FastifyRequest<Route>, verb: UpgradeVerb): Promise<CommandResult> {
  const { deps } = services
  const name = await permittedPool(services, request, verb)
  const { to, clear } = (verb === 'undo' && request.body) || {}
  if (to !== undefined && clear)
    throw new ApiError('invalid_request', { detail: 'Give either `to` or `clear`', field: 'to' })
  const { planDigest } = request.query
  let result: CommandResult = { name, message: '', warnings: [] }
  const read = (): Promise<ClusterPool> => readPool(deps, name)
  const { status } = await updateWithRetry({ read, notFound: 'pool_not_found' }, await read(), async (pool) => {
    const observed = await observeLive(deps, pool)
    const accepted = accept(observed, omitUndefined({ verb, to, clear }), deps.clock.now())
    // The digest is checked in every attempt, because each attempt writes against the resourceVersion that it has just read.
    if (planDigest !== undefined && planDigest !== commandDigest(observed, accepted))
      throw new ApiError('pool_changed', { field: 'planDigest' })
    result = commandResult(name, accepted)
    return await patchStatus(deps.client, deps.caches.pools, pool, withHistory(pool.status, accepted.history))
  })
  auditCall(services, request, `pool.${verb}`, { pool: name, revision: status?.revision, clear })
  return result
}
