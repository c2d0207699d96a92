/** Renders the proxy's refusals as Kubernetes `Status` objects, which kubectl knows how to print. */

import { isKubeError } from '../../kube/errors.ts'
import { responseHead } from '../../net/relay.ts'

/** The values of the `outcome` label of `kobe_connect_proxy_request_outcome_total`. */
export const CONNECT_OUTCOMES = [
  'ok',
  'missing_token',
  'invalid_token',
  'lease_not_found',
  'phase_not_bound',
  'expired',
  'backend_error',
] as const
type ConnectOutcome = (typeof CONNECT_OUTCOMES)[number]

/** The values of the `reason` label of `kobe_connect_proxy_error_reason_total`. */
export const CONNECT_ERROR_REASONS = [
  'kubeconfig_unavailable',
  'kubeconfig_parse',
  'lease_lookup',
  'upstream_response',
  'upgrade_dial',
  'upgrade_handshake',
  'upgrade_timeout',
  'upgrade_capacity',
  'request_capacity',
  'upgrade_request',
  'upstream_unreachable',
  'upstream_timeout',
  'binding_resolution',
  'other',
] as const
export type ConnectErrorReason = (typeof CONNECT_ERROR_REASONS)[number]

export interface Refusal {
  readonly status: number
  /** The text that kubectl shows. It says what is wrong and what to do. */
  readonly message: string
  readonly outcome: ConnectOutcome
  readonly reason?: ConnectErrorReason
  readonly retryAfterSeconds?: number
}

/** A request that the proxy rejects. */
export class ConnectError extends Error {
  override readonly name = 'ConnectError'
  readonly refusal: Refusal

  constructor(refusal: Refusal, cause?: unknown) {
    super(refusal.message, cause === undefined ? undefined : { cause })
    this.refusal = refusal
  }
}

export function unreachable(cause: unknown, reason: ConnectErrorReason): ConnectError {
  const code = cause instanceof Error && 'code' in cause ? ` (${String(cause.code)})` : ''
  const refusal =
    reason === 'upstream_timeout' || reason === 'upgrade_timeout'
      ? { status: 504, message: 'Timed out reaching the leased cluster.' }
      : { status: 502, message: `Failed to reach the leased cluster${code}.` }
  return new ConnectError({ ...refusal, outcome: 'backend_error', reason }, cause)
}

const REASONS: Readonly<Record<number, string>> = {
  400: 'BadRequest',
  401: 'Unauthorized',
  404: 'NotFound',
  409: 'Conflict',
  410: 'Gone',
  429: 'TooManyRequests',
  500: 'InternalError',
  503: 'ServiceUnavailable',
  504: 'Timeout',
}

export function statusBody(refusal: Refusal): string {
  const reason = REASONS[refusal.status]
  return JSON.stringify({
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Failure',
    // Some clients look for the word with which Kubernetes answers every 401.
    message: refusal.status === 401 ? `Unauthorized: ${refusal.message}` : refusal.message,
    ...(reason === undefined ? {} : { reason }),
    code: refusal.status,
    ...(refusal.retryAfterSeconds === undefined ? {} : { details: { retryAfterSeconds: refusal.retryAfterSeconds } }),
  })
}

/**
 * The statuses for which the message is repeated in a `Warning` header. kubectl drops the body of a refusal during API
 * discovery, which precedes most commands, but it always prints a warning.
 */
const WITH_CAUSE: ReadonlySet<number> = new Set([409, 410, 502, 504])

const warningOf = (message: string): string => `299 - ${JSON.stringify(message.replace(/[^ -~]+/g, ' '))}`

/** Returns the response headers for a refusal whose body comes from `statusBody`. */
export function refusalHeaders(refusal: Refusal, requestId: string, body: string): Record<string, string> {
  return {
    'content-type': 'application/json',
    'content-length': String(Buffer.byteLength(body)),
    'x-request-id': requestId,
    ...(WITH_CAUSE.has(refusal.status) ? { warning: warningOf(refusal.message) } : {}),
    ...(refusal.status === 401 ? { 'www-authenticate': 'Bearer' } : {}),
    ...(refusal.retryAfterSeconds === undefined ? {} : { 'retry-after': String(refusal.retryAfterSeconds) }),
  }
}

/** Returns a refusal as raw HTTP text. A failed upgrade needs this, because its socket is detached from the HTTP server. */
export function rawRefusal(refusal: Refusal, requestId: string): string {
  const body = statusBody(refusal)
  const headers = { ...refusalHeaders(refusal, requestId, body), connection: 'close' }
  return responseHead(refusal.status, Object.entries(headers).flat()) + body
}

/** Maps any failure of the proxy to a response. Unexpected errors reveal nothing about their cause. */
export function refusalOf(error: unknown): Refusal {
  if (error instanceof ConnectError) return error.refusal
  if (isKubeError(error)) {
    const message = 'the operator cannot read the lease right now; try again in a moment'
    return { status: 503, message, outcome: 'backend_error', reason: 'lease_lookup', retryAfterSeconds: 1 }
  }
  return { status: 500, message: 'internal error in the proxy', outcome: 'backend_error', reason: 'other' }
}
