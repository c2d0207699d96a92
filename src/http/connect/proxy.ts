/**
 * Proxies `/connect/<lease>/...` to the API server of a leased cluster, for the callers that `authorize.ts` accepts.
 * Open requests and tunnels are closed as soon as the lease ends or their token is replaced. Each forwarded request is written to the audit log,
 * without secrets and without its query, which may contain a command.
 */

import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { errorMessage } from '../../base/error-message.ts'
import { audit } from '../../kube/audit.ts'
import { forward, type Relay, tunnel } from '../../net/relay.ts'
import { ORIGIN_HEADERS } from '../../net/relay-headers.ts'
import type { HttpDeps, HttpLimits } from '../deps.ts'
import type { LeaseUse } from '../leases/lease-use.ts'
import { requestIdOf } from '../server/audit-call.ts'
import type { HttpMetrics } from '../server/metrics.ts'
import type { RefusalLog } from '../server/refusal-log.ts'
import type { Authorize, AuthorizedAccess } from './authorize.ts'
import { destinationIn, type Guests } from './guest.ts'
import type { TakePlace } from './places.ts'
import { type ConnectRoute, isWatch, routeOf, streamOf } from './route.ts'
import type { ConnectSessions } from './sessions.ts'
import type { OpenRequest, ProxyShutdown } from './shutdown.ts'
import {
  ConnectError,
  type Refusal,
  rawRefusal,
  refusalHeaders,
  refusalOf,
  statusBody,
  unreachable,
} from './status-body.ts'
import { endableWatch, SpdyExec } from './stream-endings.ts'
import { withOwnTokenKnown } from './token-review.ts'

export interface ConnectProxy {
  /** Returns the lease, path and token of a request for a leased cluster, or undefined if the request is for Kobe itself. */
  route(incoming: IncomingMessage): ConnectRoute | undefined
  handle(route: ConnectRoute, incoming: IncomingMessage, outgoing: ServerResponse): Promise<void>
  handleUpgrade(route: ConnectRoute, incoming: IncomingMessage, client: Duplex, head: Buffer): Promise<void>
  /** Ends all watches, and waits up to `timeoutMs` for the other requests and tunnels to finish. */
  finishRequests(timeoutMs: number): Promise<void>
  /** Closes all open requests and tunnels. */
  close(): void
}

interface ConnectProxyDeps extends Pick<HttpDeps, 'clock' | 'log' | 'random'> {
  readonly authorize: Authorize
  readonly leaseOfToken: (token: string) => string | undefined
  readonly takePlace: TakePlace
  readonly refusals: RefusalLog
  readonly guests: Guests
  readonly sessions: ConnectSessions
  readonly shutdown: ProxyShutdown
  readonly use: Pick<LeaseUse, 'begin'>
  readonly metrics: HttpMetrics
  readonly limits: HttpLimits
}

type Kind = 'buffered' | 'upgrade'

/** One request in flight. */
interface ProxiedRequest {
  readonly kind: Kind
  readonly route: ConnectRoute
  readonly incoming: IncomingMessage
  readonly requestId: string
  readonly sourceIp: string | undefined
  readonly abort: AbortController
  readonly startedAt: number
  passage?: AuthorizedAccess
  /** Set once the request is authorized and within the limits on open requests. */
  admitted?: true
  /** True if the lease ended or its token was replaced during the request. */
  ended: boolean
}

/** The length at which lease names are truncated in the log. No Kubernetes object has a longer name. */
const MAX_NAME_LENGTH = 253
const MAX_PATH_LENGTH = 2000

const LEASE_ENDED: Refusal = { status: 410, message: 'the lease has ended', outcome: 'expired' }
const TOKEN_REPLACED: Refusal = { status: 401, message: "the lease's token was replaced", outcome: 'invalid_token' }

const whyCut = (passage: AuthorizedAccess | undefined): Refusal =>
  passage?.isReplaced?.() ? TOKEN_REPLACED : LEASE_ENDED

export function createConnectProxy(deps: ConnectProxyDeps): ConnectProxy {
  return {
    route: (incoming) => routeOf(incoming, deps.leaseOfToken),
    async handle(route, incoming, outgoing) {
      const visit = visitOf(deps, 'buffered', route, incoming)
      outgoing.once('close', () => {
        if (!outgoing.writableFinished) visit.abort.abort()
      })
      await run(deps, visit, requestHandler(deps, visit, outgoing))
    },
    async handleUpgrade(route, incoming, client, head) {
      const visit = visitOf(deps, 'upgrade', route, incoming)
      client.on('error', () => client.destroy())
      client.once('close', () => visit.abort.abort())
      await run(deps, visit, tunnelHandler(deps, visit, client, head))
    },
    finishRequests: deps.shutdown.finishRequests,
    close() {
      deps.sessions.closeAll()
      deps.guests.closeAll()
    },
  }
}

function requestHandler(
  { shutdown, clock, limits }: ConnectProxyDeps,
  visit: ProxiedRequest,
  outgoing: ServerResponse,
): Handler {
  const rewrite = isWatch(visit.route.target)
    ? (answer: IncomingMessage) => endableWatch(answer, shutdown.signal, clock)
    : undefined
  return {
    pass: (relay, _, passage) =>
      forward(withOwnTokenKnown({ ...relay, rewrite }, visit.route, passage, limits.dialTimeoutMs), outgoing),
    refuse: (refusal) => answerRefusal(outgoing, refusal, visit.requestId),
    drop: () => outgoing.destroy(),
  }
}

function tunnelHandler(deps: ConnectProxyDeps, visit: ProxiedRequest, client: Duplex, head: Buffer): Handler {
  return {
    pass(relay, request) {
      // A tunnel is also audited when it opens, because it can last for hours, and its final audit line is lost if the operator is killed.
      audit(deps.log, 'connect.open', auditFields(deps, visit, {}))
      const onUpgraded = ({ headers, socket }: IncomingMessage): void => {
        const hasExitCode = ['exec', 'attach'].includes(streamOf(request.target) ?? '')
        if (hasExitCode && /^spdy/i.test(headers.upgrade ?? '')) request.spdy = new SpdyExec(socket, client)
      }
      const signal = isWatch(request.target) ? AbortSignal.any([relay.signal, deps.shutdown.signal]) : relay.signal
      return tunnel({ ...relay, signal, onUpgraded }, client, head)
    },
    refuse(refusal) {
      if (client.destroyed) return false
      client.end(rawRefusal(refusal, visit.requestId), () => client.destroy())
      return true
    },
    drop: () => client.destroy(),
  }
}

const FAILURE_REASONS = {
  buffered: { timeout: 'upstream_timeout', unreachable: 'upstream_unreachable', response: 'upstream_response' },
  upgrade: { timeout: 'upgrade_timeout', unreachable: 'upgrade_dial', response: 'upgrade_dial' },
} as const

function relayOf(deps: ConnectProxyDeps, visit: ProxiedRequest, { guest }: AuthorizedAccess): Relay {
  return {
    incoming: visit.incoming,
    destination: destinationIn(guest, visit.route.target),
    // The `Impersonate-*` headers are forwarded. They can only reduce the lease's rights, and without them `kubectl
    // --as` would silently act as the administrator.
    withheld: ORIGIN_HEADERS,
    requestId: visit.requestId,
    timeoutMs: deps.limits.dialTimeoutMs,
    signal: visit.abort.signal,
    errorOf: (cause, failure) => unreachable(cause, FAILURE_REASONS[visit.kind][failure]),
    onAnswered: () => observe(deps, visit),
  }
}

interface Handler {
  /** Forwards the request to the cluster, and returns the HTTP status once forwarding is complete. */
  pass(relay: Relay, request: OpenRequest, passage: AuthorizedAccess): Promise<number>
  /** Sends a refusal to the client. Returns false if that is impossible, because the response has started or the client has gone. */
  refuse(refusal: Refusal): boolean
  drop(): void
}

async function run(deps: ConnectProxyDeps, visit: ProxiedRequest, handler: Handler): Promise<void> {
  const { sessions, use, metrics } = deps
  const open = metrics.connectOpen.labels(visit.kind)
  open.inc()
  const ends: (() => void)[] = []
  try {
    const passage = await deps.authorize(visit.route)
    visit.passage = passage
    ends.push(deps.takePlace(passage.leaseName, visit.kind === 'upgrade', visit.route.target))
    visit.admitted = true
    const request: OpenRequest = { leaseName: passage.leaseName, target: visit.route.target }
    const cut = (): void => {
      visit.ended = true
      request.spdy?.fail(whyCut(passage).message)
      visit.abort.abort()
    }
    ends.push(
      sessions.open(passage.leaseName, { ...passage, cut }),
      use.begin(passage.leaseName),
      deps.shutdown.track(request),
    )
    const status = await handler.pass(relayOf(deps, visit, passage), request, passage)
    metrics.connectOutcomes.inc({ outcome: 'ok' })
    audit(deps.log, 'connect', auditFields(deps, visit, visit.ended ? { status, cut: true } : { status }))
  } catch (error) {
    fail(deps, visit, handler, error)
  } finally {
    for (const end of ends) end()
    open.dec()
  }
}

function fail(deps: ConnectProxyDeps, visit: ProxiedRequest, handler: Handler, error: unknown): void {
  const refusal = explainedRefusal(visit, error)
  const answered = handler.refuse(refusal)
  if (!answered) handler.drop()
  // A client that hangs up, or a lease that ends during a response, does not count as a failure, because watches normally end that way.
  const failed = answered || (error instanceof ConnectError && !visit.ended)
  const outcome = failed ? refusal.outcome : 'ok'
  deps.metrics.connectOutcomes.inc({ outcome })
  const logged = auditFailure(deps, visit, {
    outcome,
    ...(answered ? { status: refusal.status } : {}),
    ...(visit.ended ? { cut: true } : {}),
  })
  if (outcome !== 'backend_error') return
  deps.metrics.connectErrors.inc({ reason: refusal.reason ?? 'other' })
  const fields = { requestId: visit.requestId, lease: leaseOf(visit), reason: refusal.reason, err: causeOf(error) }
  if (logged) deps.log.warn(fields, 'connect failed')
}

function explainedRefusal({ ended, passage }: ProxiedRequest, error: unknown): Refusal {
  const bare = ended ? whyCut(passage) : refusalOf(error)
  return passage?.explain?.(bare) ?? bare
}

/**
 * Audits a failed request, and returns whether a line was written. A request that may have reached the cluster is
 * always logged. A request that was refused before that may only be counted, so that a flood of them cannot fill the
 * log.
 */
function auditFailure(deps: ConnectProxyDeps, visit: ProxiedRequest, result: object): boolean {
  const fields = auditFields(deps, visit, result)
  if (!visit.admitted) return deps.refusals.record('connect', fields)
  audit(deps.log, 'connect', fields)
  return true
}

function observe({ metrics, clock }: ConnectProxyDeps, { kind, startedAt }: ProxiedRequest): void {
  metrics.connectSeconds.observe({ kind }, (clock.monotonic() - startedAt) / 1000)
}

function causeOf(error: unknown): string {
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error
  return errorMessage(cause)
}

function auditFields({ clock }: ConnectProxyDeps, visit: ProxiedRequest, result: object) {
  const { kind, incoming, requestId, passage, route } = visit
  return {
    requestId,
    sourceIp: visit.sourceIp,
    kind,
    lease: leaseOf(visit),
    identity: passage?.identity,
    serviceAccount: passage?.serviceAccount,
    method: incoming.method,
    path: route.target.split('?', 1)[0]?.slice(0, MAX_PATH_LENGTH),
    ...result,
    durationMs: Math.round(clock.monotonic() - visit.startedAt),
  }
}

const leaseOf = ({ passage, route }: ProxiedRequest): string | undefined =>
  (passage ?? route).leaseName?.slice(0, MAX_NAME_LENGTH)

function visitOf(deps: ConnectProxyDeps, kind: Kind, route: ConnectRoute, incoming: IncomingMessage): ProxiedRequest {
  const requestId = requestIdOf(incoming.headers['x-request-id'], deps.random)
  return {
    kind,
    route,
    incoming,
    requestId,
    sourceIp: incoming.socket.remoteAddress,
    abort: new AbortController(),
    startedAt: deps.clock.monotonic(),
    ended: false,
  }
}

function answerRefusal(outgoing: ServerResponse, refusal: Refusal, requestId: string): boolean {
  if (outgoing.headersSent || outgoing.destroyed) return false
  const body = statusBody(refusal)
  outgoing.writeHead(refusal.status, refusalHeaders(refusal, requestId, body))
  outgoing.end(body)
  return true
}
