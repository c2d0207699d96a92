/** Serves the liveness and readiness probes, which need no credential, and `/metrics`, which has a token of its own. */

import type { FastifyInstance, FastifyRequest } from 'fastify'
import { POLICY_TOKEN_KEY } from '../../api/v1alpha1/labels.ts'
import { METRICS_SECRET } from '../../api/v1alpha1/reserved-secrets.ts'
import { printableLines } from '../../base/control-characters.ts'
import { errorMessage } from '../../base/error-message.ts'
import { bearerOf } from '../auth/credential-verifier.ts'
import { credentialText, matchesSecret } from '../auth/static-token.ts'
import { ApiError } from '../errors.ts'
import { errorResponses } from './openapi.ts'
import type { RouteDeps } from './route-deps.ts'

/** How long `/readyz` waits for the Kubernetes API. It is short, so that the answer comes before the probe itself times out. */
const READY_TIMEOUT_MS = 3_000

const health = (operationId: string, summary: string, response: object) => ({
  tags: ['health'],
  operationId,
  summary,
  response,
})
const text = (description: string) => ({ description, content: { 'text/plain': { schema: { type: 'string' } } } })
const READY_QUERY = {
  type: 'object',
  properties: {
    exclude: {
      type: 'string',
      description:
        'With the value `crds`, the server stays ready even if an installed CRD is outdated, so that leased clusters remain reachable.',
    },
    grace: {
      type: 'string',
      pattern: '^\\d{1,5}$',
      description: 'Stay ready for this many seconds after the Kubernetes API has stopped answering. Default 0.',
    },
  },
}
const ALIVE = { 200: text('Empty body. Depends on nothing but the process.') }
const METRICS_SCHEMA = {
  ...health('getMetrics', 'Metrics in the Prometheus text format', {
    200: text('Metrics.'),
    ...errorResponses('unauthorized'),
  }),
  description: 'Unless Kobe serves it only on loopback, this route needs the token in the Secret `kobe-metrics`.',
}

export function healthRoutes(app: FastifyInstance, services: RouteDeps): void {
  const { deps } = services
  const findOutage = followOutages(deps)
  app.get('/livez', { schema: health('getLive', 'Liveness probe', ALIVE) }, async (_request, reply) =>
    reply.type('text/plain').send(''),
  )
  app.get('/healthz', { schema: health('getHealth', 'Alias of /livez', ALIVE) }, async (_request, reply) =>
    reply.type('text/plain').send(''),
  )
  app.get<{ Querystring: { exclude?: string; grace?: string } }>(
    '/readyz',
    {
      schema: {
        querystring: READY_QUERY,
        ...health('getReady', 'Readiness probe', {
          200: text('`ok`'),
          503: text('What is missing, as `part: why`.'),
        }),
      },
    },
    async (request, reply) => {
      const problems = problemsOf(services, await findOutage(Number(request.query.grace ?? 0) * 1000))
      const crds = problems.length > 0 || request.query.exclude === 'crds' ? undefined : await deps.crdProblem?.()
      if (crds !== undefined) problems.push(`crds: ${crds}`)
      return reply
        .status(problems.length === 0 ? 200 : 503)
        .type('text/plain')
        .send(problems.join('; ') || 'ok')
    },
  )
  app.get('/metrics', { schema: METRICS_SCHEMA }, async (request, reply) => {
    if (deps.needsMetricsToken?.(request.socket.localPort)) requireMetricsToken(services, request)
    // A label may hold a name that a user has chosen, and the library escapes only quotes and line feeds.
    return reply.type(deps.registry.contentType).send(printableLines(await deps.registry.metrics()))
  })
}

/**
 * Checks that the request carries the token of the metrics Secret. No AccessPolicy grants access, because metrics name
 * every tenant's pools and clusters.
 */
function requireMetricsToken({ deps: { caches, namespace } }: RouteDeps, { headers }: FastifyRequest): void {
  const expected = credentialText((name) => caches.secrets.get(namespace, name), METRICS_SECRET, POLICY_TOKEN_KEY)
  if (matchesSecret(bearerOf(headers.authorization ?? '') ?? '', expected)) return
  const detail = `Send the key \`${POLICY_TOKEN_KEY}\` of the Secret ${METRICS_SECRET} as a bearer token`
  throw new ApiError('unauthorized', { detail, field: 'authorization' })
}

function problemsOf({ deps, closing }: RouteDeps, kubernetes: string | undefined): string[] {
  const cache = deps.notReady?.()
  const disk = deps.ownAttention?.().find(({ reason }) => reason === 'DiskFull')
  return [
    ...(kubernetes === undefined ? [] : [`kubernetes: ${kubernetes}`]),
    ...(cache === undefined ? [] : [`cache: ${cache}`]),
    ...(disk === undefined ? [] : [`disk: ${disk.title}; ${disk.cause}`]),
    ...(closing.aborted ? ['server: shutting down'] : []),
  ]
}

/**
 * Returns a function that calls the Kubernetes API and reports why it does not answer. It reports nothing until the
 * calls have been failing for `graceMs`.
 */
function followOutages(deps: RouteDeps['deps']): (graceMs: number) => Promise<string | undefined> {
  let since: number | undefined
  return async (graceMs) => {
    const problem = await reachKubernetes(deps)
    const now = deps.clock.monotonic()
    since = problem === undefined ? undefined : (since ?? now)
    return now - (since ?? now) >= graceMs ? problem : undefined
  }
}

async function reachKubernetes({ client, clock }: RouteDeps['deps']): Promise<string | undefined> {
  const stop = new AbortController()
  const late = clock.after(READY_TIMEOUT_MS, stop.signal).then(() => `no answer within ${READY_TIMEOUT_MS / 1000} s`)
  const reached = client.raw('GET', '/version').then(
    () => undefined,
    (error: unknown) => errorMessage(error),
  )
  const problem = await Promise.race([reached, late])
  stop.abort()
  return problem
}
