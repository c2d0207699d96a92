/** Turns an API server's validation error into an API error. */
import { isKubeError } from '../../kube/errors.ts'
import { ApiError } from '../errors.ts'

/** Returns `invalid_request` with the request's field name; other errors pass through. */
export function refusedByServer(error: unknown, what: string): unknown {
  if (!isKubeError(error, 'Invalid', 'BadRequest')) return error
  const [cause] = error.details.causes ?? []
  const detail = cause?.message ?? `The API server refused the ${what}`
  const field = (cause?.field ?? 'body').replace(/^spec\./, '')
  return new ApiError('invalid_request', { detail, field, cause: error })
}
