/**
 * Every error the API answers, gathered from each folder's `errors.ts`.
 * A body is `{error, detail?, reason, field?}`: `error` says what happened, `detail`
 * why and what to do, `reason` is the key of this table (stable, for programs), `field` names the part of the request at fault.
 * `docs/reference/errors.md` lists the same table; a test compares the two.
 */

import { omitUndefined } from '../base/omit-undefined.ts'
import { CLUSTER_ERRORS } from './clusters/errors.ts'
import { LEASE_ERRORS } from './leases/errors.ts'
import { OPERATION_ERRORS } from './operations/errors.ts'
import { POOL_ERRORS } from './pools/errors.ts'
import { SERVER_ERRORS } from './server/errors.ts'

export const API_ERRORS = { ...SERVER_ERRORS, ...LEASE_ERRORS, ...POOL_ERRORS, ...CLUSTER_ERRORS, ...OPERATION_ERRORS }

export type ApiErrorReason = keyof typeof API_ERRORS

export interface ApiErrorDetails {
  /** Replaces the table's `error`. */
  readonly error?: string
  readonly detail?: string
  /** The field of the body, the path or the header at fault. */
  readonly field?: string
  readonly retryAfterSeconds?: number
  readonly cause?: unknown
}

/** An answer that is not a success. Thrown anywhere below a route; the error handler of the app renders it. */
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

/** The answer to a refusal that the core has decided. */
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
  return omitUndefined({
    error: error.message,
    detail,
    reason: error.reason,
    field,
  })
}
