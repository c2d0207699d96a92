/** Maps Kobe's errors to CloudStack's error codes. CloudStack also uses `errorcode` as the HTTP status. */
import { ApiError, type ApiErrorReason } from '../errors.ts'

const codes = (errorcode: number, cserrorcode = 9999) => ({ errorcode, cserrorcode })

const PARAM_ERROR = codes(431, 4350)
const RESOURCE_UNAVAILABLE = codes(534, 4380)
const CONCURRENT_OPERATION = codes(536, 4300)
export const INTERNAL_ERROR = codes(530)

const BY_REASON: Partial<Record<ApiErrorReason, typeof INTERNAL_ERROR>> = {
  unauthorized: codes(401),
  rate_limited: codes(429),
  server_busy: codes(429),
  bad_request: codes(430),
  body_too_large: codes(430),
  request_timeout: codes(430),
  unsupported_media_type: codes(430),
  operation_unsupported: codes(432),
  internal: INTERNAL_ERROR,
  cluster_forbidden: codes(531, 4365),
  cluster_busy: CONCURRENT_OPERATION,
  maintenance_unfinished: CONCURRENT_OPERATION,
  conflict_retryable: CONCURRENT_OPERATION,
}

export function errorResponse({ reason, status, message, details }: ApiError) {
  const isWrongType = reason === 'unsupported_media_type'
  return {
    uuidList: [],
    ...(BY_REASON[reason] ?? (status >= 500 ? RESOURCE_UNAVAILABLE : PARAM_ERROR)),
    errortext: isWrongType ? 'the body must be application/x-www-form-urlencoded' : (details.detail ?? message),
  }
}

export const invalidParameter = (name: string, problem: string, hidden = false): ApiError =>
  new ApiError('invalid_request', { detail: `${name.slice(0, 80)}: ${problem}`, hidden })
