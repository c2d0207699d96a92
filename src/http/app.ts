/**
 * Builds the HTTP application. The application does not listen on a port by itself: `startHttp` in listen.ts serves it,
 * and tests call `app.inject`.
 */
import { setMaxListeners } from 'node:events'
import Fastify, { type FastifyInstance } from 'fastify'
import { authenticatorFor } from './auth/methods.ts'
import { oidcRoutes } from './auth/oidc/routes.ts'
import { reportPolicyNotes } from './auth/policy-notes.ts'
import { createSessions } from './auth/sessions.ts'
import { installEarlyBodies } from './auth/ssh/early-body.ts'
import { cloudStackRoutes } from './cloudstack/routes.ts'
import { createClusterServices } from './clusters/cluster-services.ts'
import { clusterRoutes, connectionRoute } from './clusters/routes/cluster.ts'
import { clustersRoutes } from './clusters/routes/clusters.ts'
import { unregisterRoute } from './clusters/routes/unregister.ts'
import { createLeaseProxy } from './connect/lease-proxy.ts'
import type { ConnectProxy } from './connect/proxy.ts'
import { DEFAULT_LIMITS, type HttpDeps } from './deps.ts'
import { resolveAliases } from './leases/lease-alias.ts'
import { createLeaseServices } from './leases/lease-services.ts'
import { leaseRoutes } from './leases/routes/lease.ts'
import { leaseDiagnosticsRoutes } from './leases/routes/lease-diagnostics.ts'
import { leaseEventRoutes } from './leases/routes/lease-events.ts'
import { leasePlanRoutes } from './leases/routes/lease-plan.ts'
import { leaseReceiptRoutes } from './leases/routes/lease-receipt.ts'
import { leaseTokenRoutes } from './leases/routes/lease-token.ts'
import { leaseWaiterRoutes } from './leases/routes/lease-waiter.ts'
import { leasesRoutes } from './leases/routes/leases.ts'
import { createOperationNotes } from './operations/operation-notes.ts'
import { operationRoutes } from './operations/routes/operation.ts'
import { operationEventRoutes } from './operations/routes/operation-events.ts'
import { operationsRoutes } from './operations/routes/operations.ts'
import { overviewRoutes } from './overview/routes.ts'
import { loginLinkRoutes } from './page/login-links.ts'
import { pageRoute } from './page/page-route.ts'
import { diffRoute } from './pools/routes/diff.ts'
import { poolRoutes } from './pools/routes/pools.ts'
import { quarantineRoutes } from './pools/routes/quarantine.ts'
import { upgradeRoutes } from './pools/routes/upgrades.ts'
import { rotationRoutes } from './rotation/routes.ts'
import { auditRefusals, requestIdOf } from './server/audit-call.ts'
import { doctorRoute } from './server/doctor-route.ts'
import { answer, installErrorHandler } from './server/error-handler.ts'
import { healthRoutes } from './server/health-routes.ts'
import { lazyCompilers } from './server/lazy-schemas.ts'
import { createHttpMetrics } from './server/metrics.ts'
import { installOpenApi } from './server/openapi.ts'
import { createRateLimit } from './server/rate-limit.ts'
import { createRefusalLog } from './server/refusal-log.ts'
import { installRequestLimits } from './server/request-limits.ts'
import type { RouteDeps } from './server/route-deps.ts'
import { statusRoutes } from './server/status-routes.ts'
import { installUnknownFields } from './server/unknown-fields.ts'

declare module 'fastify' {
  interface FastifyInstance {
    /** The proxy from `/connect` to leased clusters. Only the HTTPS listener serves it, beside the routes of the app. */
    readonly connectProxy: ConnectProxy
  }
}

export function createApp(deps: HttpDeps): FastifyInstance {
  const closing = new AbortController()
  // Every waiting request and event stream listens to this signal, so Node's warning about many listeners is turned off.
  setMaxListeners(0, closing.signal)
  const limits = { ...DEFAULT_LIMITS, ...deps.limits }
  const metrics = createHttpMetrics(deps.registry)
  const authenticator = authenticatorFor(deps, metrics)
  const sessions = createSessions(authenticator, createRateLimit(limits, deps.clock), deps.notReady)
  const refusals = createRefusalLog(deps, closing.signal)
  const route: RouteDeps = { deps, limits, metrics, sessions, refusals, closing: closing.signal }
  const leases = createLeaseServices(route)
  const clusters = createClusterServices(route)
  const app = Fastify({
    logger: false,
    bodyLimit: limits.bodyBytes,
    genReqId: (raw) => requestIdOf(raw.headers['x-request-id'], deps.random),
    rewriteUrl: (raw) => collapseSlashes(raw.url ?? '/'),
    routerOptions: { maxParamLength: 500, ignoreTrailingSlash: true },
    frameworkErrors: (error, request, reply) => answer(error, request, reply, deps.log),
    // Ajv does not check the schemas against the meta-schema: TypeBox builds them, and the check would delay the first request.
    ajv: { customOptions: { coerceTypes: false, removeAdditional: false, useDefaults: false, validateSchema: false } },
    schemaController: { compilersFactory: lazyCompilers },
    forceCloseConnections: true,
  })
  installHooks(app, route)
  installErrorHandler(app, deps.log)
  installOpenApi(app, deps.version)
  app.decorate('connectProxy', createLeaseProxy(leases))
  const stopReporting = reportPolicyNotes(deps, authenticator)
  app.addHook('preClose', async () => {
    closing.abort()
    stopReporting()
    app.connectProxy.close()
    await leases.close()
    clusters.close()
  })
  // The routes are registered as a plugin, so that they load after the OpenAPI plugin and it sees every one of them.
  app.register((scope, _options, done) => {
    leasesRoutes(scope, leases)
    resolveAliases(scope, leases)
    leaseRoutes(scope, leases)
    leaseEventRoutes(scope, leases)
    leaseTokenRoutes(scope, leases)
    leaseWaiterRoutes(scope, leases)
    leaseDiagnosticsRoutes(scope, leases)
    leasePlanRoutes(scope, leases)
    leaseReceiptRoutes(scope, leases)
    poolRoutes(scope, leases)
    upgradeRoutes(scope, route)
    diffRoute(scope, route)
    quarantineRoutes(scope, route)
    const notes = createOperationNotes(deps)
    cloudStackRoutes(scope, clusters)
    clustersRoutes(scope, clusters)
    clusterRoutes(scope, clusters)
    connectionRoute(scope, clusters)
    unregisterRoute(scope, clusters)
    rotationRoutes(scope, clusters)
    operationsRoutes(scope, clusters)
    operationRoutes(scope, clusters, notes)
    operationEventRoutes(scope, clusters, notes)
    statusRoutes(scope, route, authenticator)
    doctorRoute(scope, route)
    oidcRoutes(scope, deps)
    overviewRoutes(scope, route)
    loginLinkRoutes(scope, route)
    pageRoute(scope, route)
    healthRoutes(scope, route)
    done()
  })
  return app
}

/**
 * Collapses repeated slashes in the path of a URL, but not in its query. With `--endpoint http://host/`, some clients
 * ask for `//v1/status`.
 */
function collapseSlashes(url: string): string {
  const query = url.indexOf('?')
  const path = query === -1 ? url : url.slice(0, query)
  return path.includes('//') ? path.replace(/\/{2,}/g, '/') + url.slice(path.length) : url
}

function installHooks(app: FastifyInstance, services: RouteDeps): void {
  const { deps, metrics } = services
  app.addHook('onRequest', (request, reply, done) => {
    reply.header('x-request-id', request.id)
    done()
  })
  installEarlyBodies(app)
  installRequestLimits(app, services)
  installUnknownFields(app)
  auditRefusals(app, services)
  app.addHook('onResponse', async (request, reply) => {
    const route = request.routeOptions.url ?? 'unknown'
    const { method } = request
    metrics.requests.inc({ method, route, status: String(reply.statusCode) })
    metrics.requestSeconds.observe({ method, route }, reply.elapsedTime / 1000)
    const fields = {
      requestId: request.id,
      method,
      route,
      status: reply.statusCode,
      durationMs: Math.round(reply.elapsedTime),
    }
    // Reads and 4xx responses are logged only at debug level. Anybody can cause a 4xx response and could otherwise fill the log.
    const isQuiet = method === 'GET' || method === 'HEAD' || (reply.statusCode >= 400 && reply.statusCode < 500)
    deps.log[isQuiet ? 'debug' : 'info'](fields, 'request')
  })
}
