/**
 * Collects all API errors from the `errors.ts` of each folder. An error's body is `{error, detail?, reason, field?}`:
 * `error` says what happened, `detail` says why and what to do, `reason` is the stable key in `API_ERRORS`, and `field`
 * is the offending part of the request. The table in `docs/reference/http-api.md` is generated from `API_ERRORS`.
 */

import { omitUndefined } from '../base/omit-undefined.ts'
import { CLUSTER_ERRORS } from './clusters/errors.ts'
import { LEASE_ERRORS } from './leases/errors.ts'
import { OPERATION_ERRORS } from './operations/errors.ts'
import { PAGE_ERRORS } from './page/errors.ts'
import { POOL_ERRORS } from './pools/errors.ts'
import { SERVER_ERRORS } from './server/errors.ts'

export const API_ERRORS = {
  ...SERVER_ERRORS,
  ...LEASE_ERRORS,
  ...POOL_ERRORS,
  ...CLUSTER_ERRORS,
  ...OPERATION_ERRORS,
  ...PAGE_ERRORS,
}

export type ApiErrorReason = keyof typeof API_ERRORS

interface ApiErrorDetails {
  /** The text of the response's `error` field, if it is to differ from the default in `API_ERRORS`. */
  readonly error?: string
  readonly detail?: string
  /** The body field, path parameter or header that caused the error. */
  readonly field?: string
  readonly retryAfterSeconds?: number
  readonly cause?: unknown
  /** True if this "not found" is sent in place of a 403, so that the caller cannot tell what exists. It is audited as a refusal. */
  readonly hidden?: boolean
  /** The code for why a credential was refused, such as `token_expired`. It goes to the audit log and the metrics. */
  readonly refusal?: string
  /** The AccessPolicy that accepted the credential but has no rule for it. Only the audit log names it. */
  readonly policy?: string | undefined
}

/** An error response. Throw it anywhere in a route; the app's error handler renders it. */
export class ApiError extends Error {
  override readonly name = 'ApiError'
  readonly reason: ApiErrorReason
  readonly status: number
  readonly details: ApiErrorDetails

  constructor(reason: ApiErrorReason, details: ApiErrorDetails = {}) {
    super(details.error ?? API_ERRORS[reason].error, details.cause === undefined ? undefined : { cause: details.cause })
    this.reason = reason
    this.status = API_ERRORS[reason].status
    this.details = details
  }
}

export const invalidRequest = (field: string, detail: string): ApiError =>
  new ApiError('invalid_request', { detail, field })

/** Converts a refusal that a function in src/core has returned into an `ApiError`. */
export const toApiError = ({ reason, ...details }: ApiErrorDetails & { readonly reason: ApiErrorReason }): ApiError =>
  new ApiError(reason, details)

export interface ErrorBody {
  error: string
  detail?: string
  reason: ApiErrorReason
  field?: string
}

export function errorBody(error: ApiError): ErrorBody {
  const { detail, field } = error.details
  return omitUndefined({ error: error.message, detail, reason: error.reason, field })
}
