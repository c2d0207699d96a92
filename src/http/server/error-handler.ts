/** Turns whatever a route throws into an error response, and logs server errors. */

import type { FastifyError, FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { isKubeError, type KubeError } from '../../kube/errors.ts'
import type { Log } from '../../kube/log.ts'
import { ApiError, type ApiErrorReason, errorBody, invalidRequest } from '../errors.ts'

/** Maps the codes of the errors that Fastify raises before a handler runs to API errors. */
const FRAMEWORK: Readonly<Record<string, ApiErrorReason>> = {
  FST_ERR_CTP_BODY_TOO_LARGE: 'body_too_large',
  FST_ERR_CTP_INVALID_MEDIA_TYPE: 'unsupported_media_type',
  FST_ERR_CTP_INVALID_JSON_BODY: 'invalid_json',
  FST_ERR_CTP_EMPTY_JSON_BODY: 'invalid_json',
  FST_ERR_CTP_INVALID_CONTENT_LENGTH: 'bad_request',
  FST_ERR_BAD_URL: 'bad_request',
  FST_ERR_MAX_PARAM_LENGTH: 'route_not_found',
  FST_ERR_ASYNC_CONSTRAINT: 'bad_request',
}

export function installErrorHandler(app: FastifyInstance, log: Log): void {
  app.setErrorHandler((error: FastifyError, request, reply) => answer(error, request, reply, log))
  app.setNotFoundHandler((request, reply) => answer(routeNotFound(request), request, reply, log))
}

export function routeNotFound(request: FastifyRequest): ApiError {
  const detail = `${request.method} ${pathOf(request)} is not part of this API; GET /openapi.json describes it`
  return new ApiError('route_not_found', { detail, field: 'path' })
}

export function answer(error: unknown, request: FastifyRequest, reply: FastifyReply, log: Log): FastifyReply {
  const apiError = reportError(error, request, reply, log)
  if (apiError.status === 401) reply.header('www-authenticate', 'Bearer')
  return reply.status(apiError.status).header('x-request-id', request.id).send(errorBody(apiError))
}

/** Converts an error to an `ApiError`, logs it if it is a server error, and sets `Retry-After`. The caller sends the body. */
export function reportError(error: unknown, request: FastifyRequest, reply: FastifyReply, log: Log): ApiError {
  const apiError = withStorageHint(toApiError(error))
  // Errors about a credential, such as an unreachable OIDC issuer, are not logged here. Anybody can cause them, so they
  // go only to the audit log, which limits their number.
  if (apiError.status >= 500 && apiError.details.refusal === undefined) {
    const cause = apiError.cause ?? error
    log.error({ requestId: request.id, reason: apiError.reason, err: cause }, apiError.message)
  }
  const { retryAfterSeconds } = apiError.details
  if (retryAfterSeconds !== undefined) reply.header('retry-after', String(retryAfterSeconds))
  return apiError
}

/**
 * Names a lack of storage in the headline, whichever step has met it, because the caller may be able to fix that. The
 * reason stays, so that clients retry as before.
 */
function withStorageHint(error: ApiError): ApiError {
  const { cause } = error
  const words = isKubeError(cause) ? storageProblem(cause) : undefined
  return words === undefined ? error : new ApiError(error.reason, { ...error.details, ...words, cause })
}

/** The API servers tell their storage errors apart only by their text. */
function storageProblem({ message, details }: KubeError): { error: string; detail: string } | undefined {
  if (/database space exceeded|would pass the limit/.test(message))
    return {
      error: "The storage of Kobe's host cluster has reached its limit",
      detail: 'The host cluster cannot store anything. Delete objects there to make room, and retry',
    }
  if (details.status !== INSUFFICIENT_STORAGE) return undefined
  return {
    error: `The disk of Kobe's state is full${/I\/O error/.test(message) ? ', or has failed' : ''}`,
    detail: 'The host cluster cannot store anything. Free some space on that disk, and retry',
  }
}

const INSUFFICIENT_STORAGE = 507

function toApiError(error: unknown): ApiError {
  if (error instanceof ApiError) return error
  if (isKubeError(error)) {
    const detail = 'The request failed, or its outcome is unknown; retry it'
    return new ApiError('kubernetes_unavailable', { detail, retryAfterSeconds: 1, cause: error })
  }
  const reason = frameworkReason(error)
  if (reason !== undefined)
    return new ApiError(reason, { field: reason === 'unsupported_media_type' ? 'content-type' : 'body', cause: error })
  const shape = shapeProblem(error)
  return shape ?? new ApiError('internal', { cause: error })
}

function frameworkReason(error: unknown): ApiErrorReason | undefined {
  if (!(error instanceof Error) || !('code' in error)) return undefined
  return FRAMEWORK[String(error.code)]
}

/** Converts a schema validation error to an `ApiError` that names the first invalid field. Returns undefined for any other error. */
function shapeProblem(error: unknown): ApiError | undefined {
  if (!(error instanceof Error) || !('validation' in error) || !Array.isArray(error.validation)) return undefined
  const [finding] = error.validation
  const path = String(finding?.instancePath ?? '')
    .replace(/^\//, '')
    .replaceAll('/', '.')
  const { missingProperty: missing, additionalProperty: unknown } = finding?.params ?? {}
  const field = [path, String(missing ?? unknown ?? '').slice(0, 80)].filter(Boolean).join('.') || 'body'
  const problem = unknown === undefined ? (finding?.message ?? 'has the wrong shape') : 'is not a known field'
  return invalidRequest(field, `${field} ${missing === undefined ? problem : 'is required'}`)
}

function pathOf(request: FastifyRequest): string {
  return request.url.split('?')[0] ?? request.url
}

/** Turns a validation error of the API server into `invalid_request`, with the request's field name; other errors pass through. */
export function refusedByServer(error: unknown, what: string): unknown {
  if (!isKubeError(error, 'Invalid', 'BadRequest')) return error
  const [cause] = error.details.causes ?? []
  const detail = cause?.message ?? `The API server refused the ${what}`
  const field = (cause?.field ?? 'body').replace(/^spec\./, '')
  return new ApiError('invalid_request', { detail, field, cause: error })
}
