/** Converts error responses and connection failures to `KubeError`. Kobe never adds a request's body or headers to a message. */

import { errorMessage } from '../../base/error-message.ts'
import { isRecord } from '../../base/is-record.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { KubeError, type KubeErrorCode, type KubeErrorDetails } from '../errors.ts'

/**
 * The error for an `ERROR` event in a watch. After such an event, the watch's resourceVersion may be unusable, so
 * callers usually list again.
 */
export class WatchEventError extends KubeError {}

const CODE_BY_REASON: Readonly<Record<string, KubeErrorCode>> = {
  BadRequest: 'BadRequest',
  Unauthorized: 'Unauthorized',
  Forbidden: 'Forbidden',
  NotFound: 'NotFound',
  AlreadyExists: 'AlreadyExists',
  Conflict: 'Conflict',
  Gone: 'Gone',
  Expired: 'Gone',
  Invalid: 'Invalid',
  TooManyRequests: 'TooManyRequests',
  Timeout: 'Timeout',
  ServerTimeout: 'Timeout',
  ServiceUnavailable: 'ServerError',
  InternalError: 'ServerError',
}

const CODE_BY_STATUS: Readonly<Record<number, KubeErrorCode>> = {
  400: 'BadRequest',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'NotFound',
  405: 'BadRequest',
  406: 'BadRequest',
  408: 'Timeout',
  409: 'Conflict',
  410: 'Gone',
  413: 'BadRequest',
  415: 'BadRequest',
  422: 'Invalid',
  429: 'TooManyRequests',
  504: 'Timeout',
}

/** The fields of a Kubernetes `Status` object that this file reads. */
interface Status {
  code?: number
  reason?: string
  message?: string
  details?: {
    kind?: string
    causes?: { reason?: string; message?: string; field?: string }[]
    retryAfterSeconds?: number
  }
}

function asStatus(body: unknown): Status {
  return isRecord(body) && body['kind'] === 'Status' ? body : {}
}

/**
 * Returns the error code for a response. The Status reason takes precedence, because it is more exact: HTTP 409 can
 * mean `AlreadyExists` or `Conflict`.
 */
function codeOf(httpStatus: number | undefined, reason: string | undefined): KubeErrorCode {
  const byReason = reason === undefined ? undefined : CODE_BY_REASON[reason]
  if (byReason !== undefined) return byReason
  if (httpStatus === undefined) return 'Unknown'
  return CODE_BY_STATUS[httpStatus] ?? (httpStatus >= 500 ? 'ServerError' : 'Unknown')
}

function detailsOf(status: Status, httpStatus: number | undefined, retryAfterSeconds?: number): KubeErrorDetails {
  const retryAfter = retryAfterSeconds ?? status.details?.retryAfterSeconds
  const { kind, causes } = status.details ?? {}
  return omitUndefined({
    status: httpStatus,
    reason: status.reason || undefined,
    message: status.message || undefined,
    kind,
    causes,
    retryAfterSeconds: retryAfter || undefined,
  })
}

interface ErrorAnswer {
  readonly status: number
  /** The response body as parsed JSON, or as text if it is not JSON. */
  readonly body: unknown
  /** The value of the `Retry-After` header. */
  readonly retryAfterSeconds?: number
}

/**
 * Shortens a plain-text error body to 200 characters. If it lists failing health checks (lines that begin with `[-]`),
 * only those are kept.
 */
function essenceOf(text: string): string {
  const failed = text.split('\n').filter((line) => line.startsWith('[-]'))
  return (failed.length === 0 ? text : failed.join('; ')).trim().slice(0, 200)
}

/** Converts an error response to a `KubeError`. `request` names the request in the message, such as `GET /api/v1/pods`. */
export function errorOfAnswer(request: string, answer: ErrorAnswer): KubeError {
  const status = asStatus(answer.body)
  const text = typeof answer.body === 'string' ? essenceOf(answer.body) : ''
  const said = status.message || text || 'no explanation in the answer'
  const code = codeOf(answer.status, status.reason)
  return new KubeError(
    code,
    `${request}: ${answer.status}: ${said}`,
    detailsOf(status, answer.status, answer.retryAfterSeconds),
  )
}

export function errorOfWatchEvent(request: string, object: unknown): WatchEventError {
  const status = asStatus(object)
  const code = codeOf(status.code, status.reason)
  const message = `${request}: the server ended the watch: ${status.message || 'no explanation in the event'}`
  return new WatchEventError(code, message, detailsOf(status, status.code))
}

export function unreachable(request: string, cause: unknown): KubeError {
  const why = errorMessage(cause)
  return new KubeError('Unreachable', `${request}: no answer: ${why}`, {}, cause)
}
