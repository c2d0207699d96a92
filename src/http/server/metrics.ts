/**
 * Defines the Prometheus metrics of the HTTP server. Callers appear in labels only by the name of their AccessPolicy.
 * No label contains a lease ID or a path as the client sent it.
 */
import { Counter, Gauge, Histogram, type Registry } from 'prom-client'
import { initSeries } from '../../base/init-series.ts'
import { REFUSAL_NAMES } from '../auth/refusal.ts'
import { CONNECT_ERROR_REASONS, CONNECT_OUTCOMES } from '../connect/status-body.ts'

export interface HttpMetrics {
  readonly requests: Counter<'method' | 'route' | 'status'>
  readonly requestSeconds: Histogram<'method' | 'route'>
  readonly authSuccess: Counter<'provider' | 'method'>
  readonly authFailure: Counter<'provider' | 'reason'>
  readonly claims: Counter<'profile' | 'event'>
  readonly connectOutcomes: Counter<'outcome'>
  readonly connectErrors: Counter<'reason'>
  readonly connectSeconds: Histogram<'kind'>
  readonly connectOpen: Gauge<'kind'>
}

const REQUEST_BUCKETS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 60]
const CONNECT_BUCKETS = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5]

export function createHttpMetrics(registry: Registry): HttpMetrics {
  const registers = [registry]
  const metrics: HttpMetrics = {
    requests: new Counter({
      name: 'kobe_http_requests_total',
      help: 'API requests, by route pattern and status.',
      labelNames: ['method', 'route', 'status'],
      registers,
    }),
    requestSeconds: new Histogram({
      name: 'kobe_http_request_duration_seconds',
      help: 'API request duration, including the wait of long polls.',
      labelNames: ['method', 'route'],
      buckets: REQUEST_BUCKETS,
      registers,
    }),
    authSuccess: new Counter({
      name: 'kobe_auth_success_total',
      help: 'Accepted credentials, by AccessPolicy and method.',
      labelNames: ['provider', 'method'],
      registers,
    }),
    authFailure: new Counter({
      name: 'kobe_auth_failure_total',
      help: 'Refused credentials, by reason, such as `no_matching_rule` or `token_expired`.',
      labelNames: ['provider', 'reason'],
      registers,
    }),
    claims: claims(registry),
    connectOutcomes: new Counter({
      name: 'kobe_connect_proxy_request_outcome_total',
      help: 'Requests and tunnels through /connect: `ok`, `missing_token`, `invalid_token`, `lease_not_found`, `phase_not_bound`, `expired` or `backend_error`.',
      labelNames: ['outcome'],
      registers,
    }),
    connectErrors: new Counter({
      name: 'kobe_connect_proxy_error_reason_total',
      help: 'Requests through /connect that had the outcome `backend_error`, by cause.',
      labelNames: ['reason'],
      registers,
    }),
    connectSeconds: new Histogram({
      name: 'kobe_connect_proxy_request_duration_seconds',
      help: 'Time until a leased cluster begins to answer a request (`buffered`) or opens a tunnel (`upgrade`).',
      labelNames: ['kind'],
      buckets: CONNECT_BUCKETS,
      registers,
    }),
    connectOpen: new Gauge({
      name: 'kobe_connect_proxy_open',
      help: 'Open requests (including watches) and tunnels.',
      labelNames: ['kind'],
      registers,
    }),
  }
  initSeries(metrics.authFailure, {
    provider: ['all'],
    reason: REFUSAL_NAMES,
  })
  initSeries(metrics.connectOutcomes, { outcome: CONNECT_OUTCOMES })
  initSeries(metrics.connectErrors, { reason: CONNECT_ERROR_REASONS })
  return metrics
}

/**
 * Returns the counter `kobe_claims_total`, and registers it unless the controllers already have. They share it to count
 * `bound`, `released` and `expired`.
 */
function claims(registry: Registry): Counter<'profile' | 'event'> {
  const name = 'kobe_claims_total'
  const existing = registry.getSingleMetric(name)
  if (existing instanceof Counter) return existing
  return new Counter({ name, help: 'Lease events by pool.', labelNames: ['profile', 'event'], registers: [registry] })
}
